import { type FieldError, fieldDuplicate, fieldForbidden, fieldInvalid } from '../../errors.ts';
import { byName, repeats } from '../../scheme/lists.ts';
import { subdomainName } from '../../scheme/names.ts';
import { serves } from '../gates/serving.ts';
import { dualStackFailure, familyOf, legacyIp } from '../meta/ip-rules.ts';
import { immutable } from '../meta/rules.ts';
import type { ContainerStatus, Pod, PodCondition, PodStatus } from './pod.ts';
import { validateAllocatedResources, validateExtendedClaimStatus } from './pod-device-rules.ts';
import { validateAnnotationChange } from './pod-rules.ts';
import type { Container } from './pod-spec/containers.ts';
import type { PodSpec } from './pod-spec/pod-spec.ts';
import { type Errors, qualified, unixId } from './pod-spec/text-rules.ts';

/**
 * Validates a status that a kubelet or a controller writes. Source: Kubernetes apis/core/validation
 * ValidatePodStatusUpdate.
 */
export function validatePodStatus(next: Pod, old: Pod): readonly FieldError[] {
  const { status, spec } = next;
  const before = old.status;
  const states = (part: StatusList, containers: readonly Container[] | undefined): Errors =>
    validateTransitions(status[part] ?? [], before[part] ?? [], {
      field: `status.${part}`,
      spec: old.spec,
      containers,
    });
  return [
    ...validateAnnotationChange(next, old),
    ...validateConditions(status.conditions ?? [], 'status.conditions'),
    ...validateNomination(status, old),
    ...nonNegativeGeneration(status.observedGeneration, 'status.observedGeneration'),
    ...immutable(status.qosClass ?? '', before.qosClass ?? '', 'status.qosClass'),
    ...states('containerStatuses', old.spec.containers ?? []),
    ...states('initContainerStatuses', old.spec.initContainers ?? []),
    ...states('ephemeralContainerStatuses', undefined),
    ...validateClaimStatuses(status, spec),
    ...validateExtendedClaimStatus(status, spec),
    ...validateIps(status.podIPs, before.podIPs, 'status.podIPs'),
    ...validateHostIps(status, before),
    ...(['containerStatuses', 'initContainerStatuses', 'ephemeralContainerStatuses'] as const).flatMap((part) =>
      validateUsers(status[part] ?? [], `status.${part}`, spec.os?.name === 'windows'),
    ),
    ...validateAllocatedResources(status, spec),
  ];
}

type StatusList = 'containerStatuses' | 'initContainerStatuses' | 'ephemeralContainerStatuses';

const SYSTEM_CONDITIONS = ['PodScheduled', 'Ready', 'Initialized'];

const validateConditions = (conditions: readonly PodCondition[], field: string): Errors =>
  conditions.flatMap(({ type, observedGeneration }, i) => [
    ...nonNegativeGeneration(observedGeneration, `${field}[${i}].observedGeneration`),
    ...(SYSTEM_CONDITIONS.includes(type) ? [] : qualified(type, `${field}[${i}].Type`)),
  ]);

const nonNegativeGeneration = (generation = 0, field: string): Errors =>
  generation < 0 ? [fieldInvalid(field, generation, 'must be a non-negative integer')] : [];

function validateNomination({ nominatedNodeName: name = '' }: PodStatus, { spec, status }: Pod): Errors {
  const field = 'status.nominatedNodeName';
  if (name === '' || name === (status.nominatedNodeName ?? '')) return [];
  return [
    ...subdomainName(name, false).map((why) => fieldInvalid(field, name, why)),
    ...(spec.nodeName && serves({ gate: 'ClearingNominatedNodeNameAfterBinding' })
      ? [fieldForbidden(field, 'may not be set on pods that are already bound to a node')]
      : []),
  ];
}

interface Transitions {
  readonly field: string;
  readonly spec: PodSpec;
  /** Undefined if none of them is ever restarted. */
  readonly containers: readonly Container[] | undefined;
}

/** A terminated container may run again only if its restart policy allows it. */
function validateTransitions(
  next: readonly ContainerStatus[],
  old: readonly ContainerStatus[],
  { field, spec, containers }: Transitions,
): Errors {
  const all = [...(spec.initContainers ?? []), ...(spec.containers ?? [])];
  const isAllRestarted = all.some(({ restartPolicyRules = [] }) =>
    restartPolicyRules.some(({ action }) => action === 'RestartAllContainers'),
  );
  if (containers !== undefined && isAllRestarted) return [];
  const statuses = byName(next);
  const named = byName(containers);
  return old.flatMap(({ name, state: { terminated } }, i) => {
    const now = statuses.get(name);
    if (terminated === undefined || now === undefined || now.state.terminated !== undefined) return [];
    const container = named.get(name);
    if (container !== undefined && isRestarted(container, spec, terminated.exitCode)) return [];
    return [fieldForbidden(`${field}[${i}].state`, 'may not be transitioned to non-terminated state')];
  });
}

/** Source: Kubernetes api/v1/pod ContainerShouldRestart. */
function isRestarted({ restartPolicy, restartPolicyRules = [] }: Container, spec: PodSpec, exitCode: number): boolean {
  const isMatched = restartPolicyRules.some(({ exitCodes }) => {
    const isListed = exitCodes?.values?.includes(exitCode) === true;
    return exitCodes !== undefined && (exitCodes.operator === 'In' ? isListed : !isListed);
  });
  if (restartPolicy !== undefined && isMatched) return true;
  const policy = restartPolicy ?? spec.restartPolicy;
  return policy === 'Never' ? false : policy === 'OnFailure' ? exitCode !== 0 : true;
}

function validateClaimStatuses({ resourceClaimStatuses = [] }: PodStatus, { resourceClaims = [] }: PodSpec): Errors {
  const claims = byName(resourceClaims);
  const isRepeated = repeats(resourceClaimStatuses.map(({ name }) => name));
  return resourceClaimStatuses.flatMap(({ name, resourceClaimName }, i) => {
    const field = `status.resourceClaimStatuses[${i}]`;
    const isKnown = claims.has(name);
    const why = 'must match the name of an entry in `spec.resourceClaims`';
    return [
      ...(isKnown ? [] : [fieldInvalid(`${field}.name`, name, why)]),
      ...(isRepeated[i] ? [fieldDuplicate(`${field}.name`, name)] : []),
      ...(resourceClaimName === undefined
        ? []
        : subdomainName(resourceClaimName, false).map((text) =>
            fieldInvalid(`${field}.resourceClaimName`, resourceClaimName, text),
          )),
    ];
  });
}

type Ips = readonly { readonly ip: string }[];

/** One address, or one of each family. Existing addresses are not checked again. */
function validateIps(next: Ips = [], old: Ips = [], field: string): Errors {
  const known = old.map(({ ip }) => ip);
  const errors = next.flatMap(({ ip }, i) => legacyIp(`${field}[${i}]`, ip, known));
  const broken = next.length < 2 ? -1 : next.findIndex(({ ip }) => familyOf(ip) === undefined);
  if (broken >= 0)
    errors.push(
      dualStackFailure(field, `failed to check for dual stack with error:invalid IP[${broken}]: ${next[broken]?.ip}`),
    );
  const families = new Set(next.map(({ ip }) => familyOf(ip)));
  if (next.length < 2 || (next.length === 2 && families.size === 2 && broken < 0)) return errors;
  const shown = next.map(({ ip }) => ({ IP: ip }));
  return [...errors, fieldInvalid(field, shown, 'may specify no more than one IP for each IP family')];
}

function validateHostIps({ hostIPs = [], hostIP = '' }: PodStatus, old: PodStatus): Errors {
  const [first] = hostIPs;
  if (first === undefined) return [];
  return [
    ...(first.ip === hostIP ? [] : [fieldInvalid('status.hostIPs[0].ip', first.ip, 'must be equal to `hostIP`')]),
    ...validateIps(hostIPs, old.hostIPs, 'status.hostIPs'),
  ];
}

const validateUsers = (statuses: readonly ContainerStatus[], field: string, isWindows: boolean): Errors =>
  statuses.flatMap(({ user }, i) => {
    const linux = user?.linux;
    const place = `${field}[${i}].user.linux`;
    if (linux === undefined) return [];
    if (isWindows) return [fieldForbidden(place, 'cannot be set for a windows pod')];
    return [
      // An image may run as any user of Linux, and the kubelet must be able to report it.
      ...(linux.uid >= 0 && linux.uid < 2 ** 32
        ? []
        : [
            fieldInvalid(
              `${place}.uid`,
              linux.uid,
              `must be between 0 and ${serves({ since: '1.37' }) ? 2 ** 32 - 1 : 2 ** 31 - 1}, inclusive`,
            ),
          ]),
      ...unixId(linux.gid, `${place}.gid`),
      ...(linux.supplementalGroups ?? []).flatMap((id, j) => unixId(id, `${place}.supplementalGroups[${j}]`)),
    ];
  });
