import {
  type FieldError,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
} from '../../../errors.ts';
import { isAmong } from '../../../scheme/lists.ts';
import type { ObjectMeta } from '../../../scheme/meta-v1.ts';
import { goForm } from '../../meta/go-form.ts';
import type { PodSpec } from './pod-spec.ts';
import { type AppArmorProfile, type SeccompProfile, seccompProfile } from './security-context.ts';
import { descendingPath, type Errors } from './text-rules.ts';
import { everyContainer } from './visit.ts';

/**
 * Validation of seccomp and AppArmor profiles, in fields and in the legacy annotations. Source: Kubernetes
 * apis/core/validation.
 */

const TYPES = ['Localhost', 'RuntimeDefault', 'Unconfined'];
const MAX_PROFILE_BYTES = 4095;

export function validateSeccompProfile(profile: SeccompProfile | undefined, field: string): Errors {
  if (profile === undefined) return [];
  const { type, localhostProfile } = profile;
  const place = `${field}.localhostProfile`;
  const errors: FieldError[] = [];
  if (type === '') errors.push(fieldRequired(`${field}.type`, 'type is required when seccompProfile is set'));
  else if (!TYPES.includes(type)) errors.push(fieldNotSupported(`${field}.type`, type, TYPES));
  if (type !== 'Localhost') {
    const shown = goForm(profile, seccompProfile);
    if (localhostProfile !== undefined)
      errors.push(fieldInvalid(place, shown, 'can only be set when seccomp type is Localhost'));
  } else if (localhostProfile === undefined)
    errors.push(fieldRequired(place, 'must be set when seccomp type is Localhost'));
  else errors.push(...descendingPath(localhostProfile, place));
  return errors;
}

export function validateAppArmorProfile(profile: AppArmorProfile | undefined, field: string): Errors {
  if (profile === undefined) return [];
  const { type, localhostProfile } = profile;
  const place = `${field}.localhostProfile`;
  if (type === '') return [fieldRequired(`${field}.type`, 'type is required when appArmorProfile is set')];
  if (!TYPES.includes(type)) return [fieldNotSupported(`${field}.type`, type, TYPES)];
  if (type !== 'Localhost')
    return localhostProfile === undefined
      ? []
      : [fieldInvalid(place, localhostProfile, 'can only be set when AppArmor type is Localhost')];
  const missing = fieldRequired(place, 'must be set when AppArmor type is Localhost');
  if (localhostProfile === undefined) return [missing];
  const errors: FieldError[] = [];
  if (localhostProfile.trim() !== localhostProfile)
    errors.push(fieldInvalid(place, localhostProfile, 'must not be padded with whitespace'));
  else if (localhostProfile === '') errors.push(missing);
  if (Buffer.byteLength(localhostProfile) > MAX_PROFILE_BYTES) errors.push(fieldTooLong(place, MAX_PROFILE_BYTES));
  return errors;
}

const SECCOMP_POD = 'seccomp.security.alpha.kubernetes.io/pod';
const SECCOMP_CONTAINER = 'container.seccomp.security.alpha.kubernetes.io/';
const APP_ARMOR = 'container.apparmor.security.beta.kubernetes.io/';

/** The annotations themselves. */
export function validateProfileAnnotations({ annotations = {} }: ObjectMeta, spec: PodSpec, field: string): Errors {
  const names = everyContainer(spec, '').map(({ container }) => container.name);
  const entries = Object.entries(annotations);
  const seccomp = entries
    .filter(([key]) => key === SECCOMP_POD || key.startsWith(SECCOMP_CONTAINER))
    .flatMap(([key, value]) => seccompText(value, `${field}.${key}`));
  const appArmor = entries
    .filter(([key]) => key.startsWith(APP_ARMOR))
    .flatMap(([key, value]) => {
      const container = key.slice(APP_ARMOR.length);
      const isProfile = ['', 'runtime/default', 'unconfined'].includes(value) || value.startsWith('localhost/');
      return [
        ...(isAmong(names, container) ? [] : [fieldInvalid(`${field}[${key}]`, container, 'container not found')]),
        ...(isProfile
          ? []
          : [fieldInvalid(`${field}[${key}]`, value, `invalid AppArmor profile name: ${JSON.stringify(value)}`)]),
      ];
    });
  return [...seccomp, ...appArmor];
}

function seccompText(value: string, field: string): Errors {
  if (['runtime/default', 'docker/default', 'unconfined'].includes(value)) return [];
  if (value.startsWith('localhost/')) return descendingPath(value.slice('localhost/'.length), field);
  return [fieldInvalid(field, value, 'must be a valid seccomp profile')];
}

/** A Pod that sets both a field and its annotation must give them the same value. */
export function validateProfilesMatch({ annotations = {} }: ObjectMeta, spec: PodSpec, field: string): Errors {
  const { securityContext, os } = spec;
  const containers = everyContainer(spec, field);
  const seccomp = [
    ...matching(securityContext?.seccompProfile, annotations[SECCOMP_POD], {
      field: `${field}.securityContext.seccompProfile`,
      what: 'seccomp',
    }),
    ...containers.flatMap(({ container, field: place }) =>
      matching(container.securityContext?.seccompProfile, annotations[SECCOMP_CONTAINER + container.name], {
        field: `${place}.securityContext.seccompProfile`,
        what: 'seccomp',
      }),
    ),
  ];
  if (os?.name === 'windows') return seccomp;
  const appArmor = containers.flatMap(({ container, field: place }) =>
    matching(
      container.securityContext?.appArmorProfile ?? securityContext?.appArmorProfile,
      annotations[APP_ARMOR + container.name],
      { field: `${place}.securityContext.appArmorProfile`, what: 'apparmor' },
    ),
  );
  return [...seccomp, ...appArmor];
}

function matching(
  profile: SeccompProfile | AppArmorProfile | undefined,
  annotation: string | undefined,
  { field, what }: { readonly field: string; readonly what: 'seccomp' | 'apparmor' },
): Errors {
  if (profile === undefined || annotation === undefined) return [];
  const refuse = (part: string, of: string): Errors => [
    fieldForbidden(`${field}.${part}`, `${what} ${of} in annotation and field must match`),
  ];
  const { type, localhostProfile } = profile;
  if (type === 'Localhost') {
    if (!annotation.startsWith('localhost/')) return refuse('type', 'type');
    return annotation.slice('localhost/'.length) === localhostProfile ? [] : refuse('localhostProfile', 'profile');
  }
  const isDefault = annotation === 'runtime/default' || (what === 'seccomp' && annotation === 'docker/default');
  const isSame = type === 'Unconfined' ? annotation === 'unconfined' : type !== 'RuntimeDefault' || isDefault;
  return isSame ? [] : refuse('type', 'type');
}
