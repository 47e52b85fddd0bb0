import { type FieldError, fieldForbidden, fieldInvalid } from '../../errors.ts';
import { copyJson } from '../../scheme/defaults.ts';
import { sortedJson } from '../../scheme/exact-json.ts';
import type { Json } from '../../scheme/json.ts';
import { byName } from '../../scheme/lists.ts';
import { goForm } from '../meta/go-form.ts';
import { same } from '../meta/rules.ts';
import { unifiedDiff } from '../meta/unified-diff.ts';
import type { Pod } from './pod.ts';
import { validateGatedChange } from './pod-gated-rules.ts';
import { MIRROR, validatePodAnnotations } from './pod-spec/annotation-rules.ts';
import { validateImageText } from './pod-spec/container-rules.ts';
import type { Container } from './pod-spec/containers.ts';
import { type PodSchedulingGate, type PodSpec, podSpec } from './pod-spec/pod-spec.ts';
import { validateProfilesMatch } from './pod-spec/profile-rules.ts';
import type { Toleration } from './pod-spec/scheduling.ts';
import type { Errors } from './pod-spec/text-rules.ts';
import { validatePodSpec } from './pod-spec/validation.ts';
import { validateTolerations } from './toleration-rules.ts';

/** Validates a new Pod. Source: Kubernetes apis/core/validation ValidatePodCreate. */
export function validateNewPod(pod: Pod): readonly FieldError[] {
  const { spec, metadata } = pod;
  const errors = [...validateWholePod(pod)];
  if ((spec.ephemeralContainers ?? []).length > 0)
    errors.push(fieldForbidden('spec.ephemeralContainers', 'cannot be set on create'));
  if (spec.nodeName && (spec.schedulingGates ?? []).length > 0)
    errors.push(fieldForbidden('spec.nodeName', 'cannot be set until all schedulingGates have been cleared'));
  return [...errors, ...validateProfilesMatch(metadata, spec, 'spec')];
}

/** Rules for new and changed Pods. Source: Kubernetes validatePodMetadataAndSpec. */
export function validateWholePod({ metadata, spec }: Pod): readonly FieldError[] {
  const images = (kind: 'containers' | 'initContainers'): Errors =>
    (spec[kind] ?? []).flatMap((container, i) => validateImageText(container, `spec.${kind}[${i}]`));
  return [
    ...validatePodAnnotations(metadata, spec, 'metadata.annotations'),
    ...validatePodSpec(spec, 'spec', metadata),
    ...(spec.serviceAccountName ? [] : tokensOfNobody(spec)),
    ...images('containers'),
    ...images('initContainers'),
  ];
}

const tokensOfNobody = ({ volumes = [] }: PodSpec): Errors =>
  volumes.flatMap(({ projected }, i) =>
    (projected?.sources ?? []).flatMap(({ serviceAccountToken }, j) =>
      serviceAccountToken === undefined
        ? []
        : [
            fieldForbidden(
              `spec.volumes[${i}].projected.sources[${j}].serviceAccountToken`,
              'must not be specified when serviceAccountName is not set',
            ),
          ],
    ),
  );

const APP_ARMOR = 'container.apparmor.security.beta.kubernetes.io/';

/** Annotations that only a new Pod may have. Source: Kubernetes ValidatePodSpecificAnnotationUpdates. */
export function validateAnnotationChange(next: Pod, old: Pod): readonly FieldError[] {
  const after = next.metadata.annotations ?? {};
  const before = old.metadata.annotations ?? {};
  const isFixed = (key: string): boolean => key.startsWith(APP_ARMOR) || key === MIRROR;
  const what = (key: string): string => (key === MIRROR ? 'mirror pod annotation' : 'AppArmor annotations');
  const refuse = (key: string, verb: string): FieldError =>
    fieldForbidden(`metadata.annotations[${key}]`, `may not ${verb} ${what(key)}`);
  return [
    ...Object.keys(before)
      .filter((key) => isFixed(key) && after[key] !== before[key])
      .map((key) => refuse(key, 'remove or update')),
    ...Object.keys(after)
      .filter((key) => isFixed(key) && !Object.hasOwn(before, key))
      .map((key) => refuse(key, 'add')),
    ...validatePodAnnotations(next.metadata, next.spec, 'metadata.annotations'),
  ];
}

const UPDATABLE = [
  '`spec.containers[*].image`',
  '`spec.initContainers[*].image`',
  '`spec.activeDeadlineSeconds`',
  '`spec.tolerations` (only additions to existing tolerations)',
  '`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)',
].join(',');

/** Validates an update of a Pod, nearly all of whose spec is immutable. Source: Kubernetes ValidatePodUpdate. */
export function validatePodChange(next: Pod, old: Pod): readonly FieldError[] {
  const errors = [...validateWholePod(next), ...validateAnnotationChange(next, old)];
  for (const kind of ['containers', 'initContainers'] as const) {
    if ((next.spec[kind] ?? []).length !== (old.spec[kind] ?? []).length)
      return [...errors, fieldForbidden(`spec.${kind}`, 'pod updates may not add or remove containers')];
    errors.push(...validateImages(next.spec[kind] ?? [], `spec.${kind}`));
  }
  const deadline = validateDeadline(next.spec.activeDeadlineSeconds, old.spec.activeDeadlineSeconds);
  errors.push(...deadline);
  if (deadline.length > 0 && next.spec.activeDeadlineSeconds !== undefined) return errors;
  errors.push(
    ...onlyAddedTolerations(next.spec.tolerations ?? [], old.spec.tolerations ?? []),
    ...onlyRemovedGates(next.spec.schedulingGates ?? [], old.spec.schedulingGates ?? []),
  );
  if (same(next.spec, old.spec)) return errors;
  const rest = withoutUpdatable(next.spec, old.spec);
  if ((old.spec.schedulingGates ?? []).length > 0) errors.push(...validateGatedChange(rest, old.spec));
  if (same(rest, old.spec)) return errors;
  const diff = unifiedDiff(goForm(old.spec, podSpec), goForm(rest, podSpec));
  return [...errors, fieldForbidden('spec', `pod updates may not change fields other than ${UPDATABLE}\n${diff}`)];
}

const validateImages = (containers: readonly Container[], field: string): Errors =>
  containers.flatMap((container, i) => [
    ...(container.image
      ? []
      : [{ type: 'FieldValueRequired', field: `${field}[${i}].image`, message: 'Required value' } as const]),
    ...validateImageText(container, `${field}[${i}]`),
  ]);

const MAX_INT32 = 2 ** 31 - 1;

/** A deadline may be set or lowered. */
function validateDeadline(next: number | undefined, old: number | undefined): Errors {
  const field = 'spec.activeDeadlineSeconds';
  if (next === undefined)
    return old === undefined ? [] : [fieldInvalid(field, null, 'must not update from a positive integer to nil value')];
  if (next < 0 || next > MAX_INT32) return [fieldInvalid(field, next, `must be between 0 and ${MAX_INT32}, inclusive`)];
  return old !== undefined && old < next
    ? [fieldInvalid(field, next, 'must be less than or equal to previous value')]
    : [];
}

function onlyAddedTolerations(next: readonly Toleration[], old: readonly Toleration[]): Errors {
  const meaningOf = ({ tolerationSeconds: _, ...rest }: Toleration): string => sortedJson(rest);
  const kept = new Set(next.map(meaningOf));
  return old.every((one) => kept.has(meaningOf(one)))
    ? validateTolerations(next, 'spec.tolerations')
    : [fieldForbidden('spec.tolerations', 'existing toleration can not be modified except its tolerationSeconds')];
}

function onlyRemovedGates(next: readonly PodSchedulingGate[], old: readonly PodSchedulingGate[]): Errors {
  const known = byName(old);
  return next.flatMap(({ name }, i) =>
    known.has(name)
      ? []
      : [
          fieldForbidden(
            `spec.schedulingGates[${i}].name`,
            `only deletion is allowed, but found new scheduling gate '${name}'`,
          ),
        ],
  );
}

/** Returns the new spec with the old values of all mutable fields. */
function withoutUpdatable(next: PodSpec, old: PodSpec): PodSpec {
  const rest = copyJson(next as Json) as PodSpec;
  for (const kind of ['containers', 'initContainers'] as const)
    for (const [i, container] of (rest[kind] ?? []).entries()) setOrDrop(container, old[kind]?.[i] ?? {}, 'image');
  for (const part of ['activeDeadlineSeconds', 'schedulingGates', 'tolerations'] as const) setOrDrop(rest, old, part);
  if ((old.terminationGracePeriodSeconds ?? 0) < 0 && rest.terminationGracePeriodSeconds === 1)
    setOrDrop(rest, old, 'terminationGracePeriodSeconds');
  return rest;
}

function setOrDrop<T extends object, K extends keyof T>(object: T, from: Partial<T>, part: K): void {
  const value = from[part];
  if (value === undefined) delete object[part];
  else object[part] = value;
}
