import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../../errors.ts';
import type { PodSpec } from './pod-spec.ts';
import type { WindowsSecurityContextOptions } from './security-context.ts';
import { type Errors, subdomain } from './text-rules.ts';
import { everyContainer } from './visit.ts';

/**
 * Validation of the fields that are specific to Linux or Windows. Source: Kubernetes apis/core/validation validateOS,
 * validateLinux, validateWindows.
 */

const MAX_CREDENTIAL_BYTES = 64 * 1024;
const MAX_DOMAIN = 256;
const MAX_USER = 104;
const NET_BIOS = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/;
const DNS_LABEL = /^[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?$/;

export function validateWindowsOptions(options: WindowsSecurityContextOptions | undefined, field: string): Errors {
  const { gmsaCredentialSpecName, gmsaCredentialSpec, runAsUserName } = options ?? {};
  const errors: FieldError[] = [];
  if (gmsaCredentialSpecName !== undefined)
    errors.push(...subdomain(gmsaCredentialSpecName, `${field}.gmsaCredentialSpecName`));
  if (gmsaCredentialSpec !== undefined) {
    const place = `${field}.gmsaCredentialSpec`;
    const size = Buffer.byteLength(gmsaCredentialSpec);
    if (size === 0) errors.push(fieldInvalid(place, '', 'gmsaCredentialSpec cannot be an empty string'));
    else if (size > MAX_CREDENTIAL_BYTES)
      errors.push(fieldInvalid(place, gmsaCredentialSpec, 'gmsaCredentialSpec size must be under 64 KiB'));
  }
  if (runAsUserName === undefined) return errors;
  const faults = userNameFaults(runAsUserName);
  return [...errors, ...faults.map((why) => fieldInvalid(`${field}.runAsUserName`, runAsUserName, why))];
}

/** `user` or `domain\user`. */
function userNameFaults(name: string): readonly string[] {
  if (name === '') return ['runAsUserName cannot be an empty string'];
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what it looks for.
  if (/[\x00-\x1f\x7f]/.test(name)) return ['runAsUserName cannot contain control characters'];
  const parts = name.split('\\');
  if (parts.length > 2) return ['runAsUserName cannot contain more than one backslash'];
  const user = parts.at(-1) ?? '';
  const domain = parts.length === 2 ? (parts[0] ?? '') : undefined;
  const faults: string[] = [];
  if ((domain ?? '').length >= MAX_DOMAIN)
    faults.push(`runAsUserName's Domain length must be under ${MAX_DOMAIN} characters`);
  if (domain !== undefined && !NET_BIOS.test(domain) && !domain.split('.').every((part) => DNS_LABEL.test(part)))
    faults.push("runAsUserName's Domain doesn't match the NetBios nor the DNS format");
  if (user === '') faults.push("runAsUserName's User cannot be empty");
  else if (user.length > MAX_USER)
    faults.push(`runAsUserName's User length must not be longer than ${MAX_USER} characters`);
  if (/^[. ]+$/.test(user)) faults.push("runAsUserName's User cannot contain only periods or spaces");
  if (/["/\\:;|=,+*?<>@[\]]/.test(user))
    faults.push(`runAsUserName's User cannot contain the following characters: "/\\:;|=,+*?<>@[]`);
  return faults;
}

/** Either all containers of a Pod are Windows HostProcess containers, or none is. */
export function validateHostProcesses(spec: PodSpec, field: string): Errors {
  const ofPod = spec.securityContext?.windowsOptions?.hostProcess;
  const containers = everyContainer(spec, field);
  const own = containers.map(({ container }) => container.securityContext?.windowsOptions?.hostProcess);
  const errors: FieldError[] = containers.flatMap(({ field: place }, i) =>
    ofPod === undefined || own[i] === undefined || own[i] === ofPod
      ? []
      : [
          fieldInvalid(
            `${place}.securityContext.windowsOptions.hostProcess`,
            own[i],
            `pod hostProcess value must be identical if both are specified, was ${ofPod}`,
          ),
        ],
  );
  const count = own.filter((one) => one ?? ofPod ?? false).length;
  if (count === 0) return errors;
  const all = 'If pod contains any hostProcess containers then all containers must be HostProcess containers';
  if (count !== containers.length) errors.push(fieldInvalid(field, '', all));
  const why = 'hostNetwork must be true if pod contains any hostProcess containers';
  if (!spec.hostNetwork) errors.push(fieldInvalid(`${field}.hostNetwork`, false, why));
  return errors;
}

export function validateOs(spec: PodSpec, field: string): Errors {
  const { os } = spec;
  if (os === undefined) return [];
  if (os.name === '') return [fieldRequired(`${field}.os.name`, '')];
  if (os.name === 'linux') return linuxOnly(spec, field);
  if (os.name === 'windows') return windowsOnly(spec, field);
  return [fieldNotSupported(`${field}.os`, os.name, ['linux', 'windows'])];
}

function linuxOnly(spec: PodSpec, field: string): Errors {
  const contexts = [
    { context: spec.securityContext, place: field },
    ...everyContainer(spec, field).map(({ container, field: place }) => ({
      context: container.securityContext,
      place,
    })),
  ];
  return contexts
    .filter(({ context }) => context?.windowsOptions !== undefined)
    .map(({ place }) =>
      fieldForbidden(`${place}.securityContext.windowsOptions`, 'windows options cannot be set for a linux pod'),
    );
}

const NOT_FOR_CONTAINERS = [
  'appArmorProfile',
  'seLinuxOptions',
  'seccompProfile',
  'capabilities',
  'readOnlyRootFilesystem',
  'privileged',
  'allowPrivilegeEscalation',
  'procMount',
  'runAsUser',
  'runAsGroup',
] as const;

function windowsOnly(spec: PodSpec, field: string): Errors {
  const { securityContext: context = {} } = spec;
  const parts: readonly (readonly [name: string, value: unknown])[] = [
    ['securityContext.appArmorProfile', context.appArmorProfile],
    ['securityContext.seLinuxOptions', context.seLinuxOptions],
    ['hostUsers', spec.hostUsers],
    ['hostPID', spec.hostPID || undefined],
    ['hostIPC', spec.hostIPC || undefined],
    ['securityContext.seccompProfile', context.seccompProfile],
    ['securityContext.fsGroup', context.fsGroup],
    ['securityContext.fsGroupChangePolicy', context.fsGroupChangePolicy],
    ['securityContext.sysctls', context.sysctls],
    ['shareProcessNamespace', spec.shareProcessNamespace],
    ['securityContext.runAsUser', context.runAsUser],
    ['securityContext.runAsGroup', context.runAsGroup],
    ['securityContext.supplementalGroups', context.supplementalGroups],
    ['securityContext.supplementalGroupsPolicy', context.supplementalGroupsPolicy],
    ['securityContext.seLinuxChangePolicy', context.seLinuxChangePolicy],
  ];
  const refused = [
    ...parts.filter(([, value]) => value !== undefined).map(([name]) => `${field}.${name}`),
    ...everyContainer(spec, field).flatMap(({ container, field: place }) =>
      NOT_FOR_CONTAINERS.filter((part) => container.securityContext?.[part] !== undefined).map(
        (part) => `${place}.securityContext.${part}`,
      ),
    ),
  ];
  return refused.map((place) => fieldForbidden(place, 'cannot be set for a windows pod'));
}
