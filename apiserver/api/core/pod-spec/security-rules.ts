import {
  type FieldError,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  ratcheted,
} from '../../../errors.ts';
import { serves } from '../../gates/serving.ts';
import { goForm } from '../../meta/go-form.ts';
import type { PodSpec } from './pod-spec.ts';
import { validateAppArmorProfile, validateSeccompProfile } from './profile-rules.ts';
import { type PodSecurityContext, type SecurityContext, securityContext } from './security-context.ts';
import { type Errors, unixId } from './text-rules.ts';
import { validateWindowsOptions } from './windows-rules.ts';

/**
 * Validates a container's security context. `hostUsers`: the Pod uses the node's user namespace. Source: Kubernetes
 * ValidateSecurityContext.
 */
export function validateSecurityContext(context: SecurityContext, field: string, hostUsers: boolean): Errors {
  const { runAsUser, runAsGroup, procMount, privileged, capabilities, allowPrivilegeEscalation } = context;
  const errors = [...unixId(runAsUser, `${field}.runAsUser`), ...unixId(runAsGroup, `${field}.runAsGroup`)];
  const mounts = ['Default', 'Unmasked'];
  if (procMount !== undefined && !mounts.includes(procMount))
    errors.push(fieldNotSupported(`${field}.procMount`, procMount, mounts));
  if (procMount === 'Unmasked' && hostUsers)
    errors.push(fieldInvalid(`${field}.procMount`, procMount, '`hostUsers` must be false to use `Unmasked`'));
  errors.push(...validateSeccompProfile(context.seccompProfile, `${field}.seccompProfile`));
  if (allowPrivilegeEscalation === false) {
    const conflict = (what: string): FieldError => {
      const why = `cannot set \`allowPrivilegeEscalation\` to false and ${what}`;
      return fieldInvalid(field, goForm(context, securityContext), why);
    };
    if (privileged === true) errors.push(conflict('`privileged` to true'));
    for (const one of capabilities?.add ?? [])
      if (one === 'CAP_SYS_ADMIN') errors.push(ratcheted(conflict('`capabilities.Add` CAP_SYS_ADMIN')));
  }
  return [
    ...errors,
    ...validateWindowsOptions(context.windowsOptions, `${field}.windowsOptions`),
    ...validateAppArmorProfile(context.appArmorProfile, `${field}.appArmorProfile`),
  ];
}

/** Validation of a Pod's security context. Source: Kubernetes validatePodSpecSecurityContext. */
export function validatePodSecurityContext(spec: PodSpec, field: string): Errors {
  const context = spec.securityContext;
  if (context === undefined) return [];
  const known = (
    part: 'fsGroupChangePolicy' | 'supplementalGroupsPolicy' | 'seLinuxChangePolicy',
    all: string[],
  ): Errors => {
    const value = context[part];
    return value === undefined || all.includes(value) ? [] : [fieldNotSupported(`${field}.${part}`, value, all)];
  };
  const shared = spec.shareProcessNamespace === true && spec.hostPID === true;
  return [
    ...unixId(context.fsGroup, `${field}.fsGroup`),
    ...unixId(context.runAsUser, `${field}.runAsUser`),
    ...unixId(context.runAsGroup, `${field}.runAsGroup`),
    ...(context.supplementalGroups ?? []).flatMap((id, i) => unixId(id, `${field}.supplementalGroups[${i}]`)),
    ...(shared
      ? [
          fieldInvalid(
            `${serves({ since: '1.37' }) ? field.replace(/\.securityContext$/, '') : field}.shareProcessNamespace`,
            true,
            'ShareProcessNamespace and HostPID cannot both be enabled',
          ),
        ]
      : []),
    ...validateSysctls(context, spec, `${field}.sysctls`),
    ...known('fsGroupChangePolicy', ['Always', 'OnRootMismatch']),
    ...validateSeccompProfile(context.seccompProfile, `${field}.seccompProfile`),
    ...validateWindowsOptions(context.windowsOptions, `${field}.windowsOptions`),
    ...validateAppArmorProfile(context.appArmorProfile, `${field}.appArmorProfile`),
    ...known('supplementalGroupsPolicy', ['Merge', 'Strict']),
    ...known('seLinuxChangePolicy', serves({ gate: 'SELinuxMount' }) ? ['MountOption', 'Recursive'] : ['Recursive']),
  ];
}

const SEGMENT = '[a-z0-9]([-_a-z0-9]*[a-z0-9])?';
const SYSCTL = `^(${SEGMENT}[\\./])*${SEGMENT}$`;
const SEGMENT_RE = new RegExp(`^${SEGMENT}$`);
const MAX_SYSCTL = 253;

function validateSysctls({ sysctls = [] }: PodSecurityContext, spec: PodSpec, field: string): Errors {
  const names = new Set<string>();
  return sysctls.flatMap(({ name }, i) => {
    const place = `${field}[${i}].name`;
    const errors: FieldError[] = [];
    const form = `must have at most ${MAX_SYSCTL} characters and match regex ${SYSCTL}`;
    if (name === '') errors.push(fieldRequired(place, ''));
    else if (!isSysctl(name)) errors.push(fieldInvalid(place, name, form));
    else if (names.has(name)) errors.push(fieldDuplicate(place, name));
    names.add(name);
    const namespace = namespaceOf(name);
    if (spec.hostNetwork && namespace === 'net')
      errors.push(fieldInvalid(place, name, "may not be specified when 'hostNetwork' is true"));
    else if (spec.hostIPC && namespace === 'ipc')
      errors.push(fieldInvalid(place, name, "may not be specified when 'hostIPC' is true"));
    return errors;
  });
}

const isSysctl = (name: string): boolean =>
  name.length <= MAX_SYSCTL && name.split(/[./]/).every((segment) => SEGMENT_RE.test(segment));

const IPC = new Set([
  'kernel.sem',
  'kernel.shmall',
  'kernel.shmmax',
  'kernel.shmmni',
  'kernel.shm_rmid_forced',
  'kernel.shm',
  'kernel.msgmax',
  'kernel.msgmnb',
  'kernel.msgmni',
  'kernel.msg',
]);

/** Returns the kernel namespace that a sysctl belongs to. Source: component-helpers node/util/sysctl. */
function namespaceOf(sysctl: string): 'net' | 'ipc' | undefined {
  const slash = sysctl.search(/[./]/);
  // In the form with slashes, dots are part of the names.
  const name = sysctl[slash] === '/' ? sysctl.replace(/[./]/g, (one) => (one === '/' ? '.' : '/')) : sysctl;
  const known = name.split('*')[0] ?? '';
  if (IPC.has(known) || known.startsWith('fs.mqueue.')) return 'ipc';
  return known.startsWith('net.') ? 'net' : undefined;
}
