import { byName } from '../../scheme/lists.ts';
import { formatQuantity, parseQuantity, type Quantity } from '../../scheme/quantity.ts';
import type { ResourceClaim } from '../resource/resource-claim.ts';
import type { PersistentVolumeClaim } from './persistent-volume-claim.ts';
import type { Pod } from './pod.ts';
import { amountsOfPod } from './pod-amounts.ts';
import { qosClassOf } from './pod-qos.ts';
import type { Container } from './pod-spec/containers.ts';
import type { PodSpec } from './pod-spec/pod-spec.ts';
import { type Amounts, isHugePage, isPodResource, parseAmounts } from './pod-spec/resources.ts';
import type { PodAffinityTerm } from './pod-spec/scheduling.ts';
import { isExtendedResource, isNativeResource } from './resource-names.ts';
import type { ResourceQuota, ScopedResourceSelectorRequirement } from './resource-quota.ts';
import type { Service } from './service.ts';

/** How objects of one resource count in a ResourceQuota. Source: Kubernetes pkg/quota/v1/evaluator/core. */
export interface QuotaRules<T> {
  /** The usage of one object. */
  readonly usage: (object: T, nowMs: number) => Amounts;
  /** Reports whether a quota entry applies to this resource. */
  readonly isBound: (name: string) => boolean;
  /** Reports whether an object is in a scope. If absent, objects are in no scope. */
  readonly isInScope?: (requirement: ScopedResourceSelectorRequirement, object: T) => boolean;
  /** Returns the reason why an object cannot be measured against these quota entries. */
  readonly problem?: (bounds: readonly string[], object: T) => string | undefined;
}

const ONE: Quantity = { nanos: 1_000_000_000n, format: 'decimal' };
const times = (count: number): Quantity => ({ nanos: BigInt(count) * ONE.nanos, format: 'decimal' });

/** Resources whose object count also has a short name. */
const ALIASES = ['configmaps', 'resourcequotas', 'replicationcontrollers', 'secrets'];

/** `resource`: `pods`, `deployments.apps`. */
export function quotaRulesOf(resource: string): QuotaRules<unknown> {
  const rules = {
    pods: POD_RULES,
    persistentvolumeclaims: CLAIM_RULES,
    services: SERVICE_RULES,
    'resourceclaims.resource.k8s.io': DEVICE_RULES,
  }[resource];
  if (rules !== undefined) return rules as QuotaRules<unknown>;
  const names = [`count/${resource}`, ...(ALIASES.includes(resource) ? [resource] : [])];
  return { usage: () => new Map(names.map((name) => [name, ONE])), isBound: (name) => names.includes(name) };
}

/**
 * Reports whether an object counts in a quota: the quota limits its resource, and the object is in all of its scopes.
 */
export function countsIn(quota: ResourceQuota, rules: QuotaRules<unknown>, object: unknown): boolean {
  return (
    Object.keys(quota.status.hard ?? {}).some(rules.isBound) &&
    scopesOf(quota).every((requirement) => rules.isInScope?.(requirement, object) ?? false)
  );
}

/** The scopes that an object must be in to count in the quota. */
export const scopesOf = ({ spec }: ResourceQuota): readonly ScopedResourceSelectorRequirement[] => [
  ...(spec.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' })),
  ...(spec.scopeSelector?.matchExpressions ?? []),
];

const COMPUTE = ['cpu', 'memory', 'ephemeral-storage'];
const POD_BOUNDS = new Set([
  'count/pods',
  'pods',
  ...COMPUTE.flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
]);
const DEVICE_CLASS = 'deviceclass.resource.kubernetes.io/';

const POD_RULES: QuotaRules<Pod> = {
  usage: (pod, nowMs) => {
    const counted = new Map([['count/pods', ONE]]);
    if (hasEnded(pod, nowMs)) return counted;
    const [requests, limits] = (['requests', 'limits'] as const).map((which) =>
      amountsOfPod(specInUse(pod), which, { overhead: true }),
    ) as [Amounts, Amounts];
    return new Map([...counted, ...computeUsage(requests, limits)]);
  },
  isBound: (name) =>
    POD_BOUNDS.has(name) ||
    isHugePage(name) ||
    name.startsWith('requests.hugepages-') ||
    (name.startsWith('requests.') && (!isNativeResource(name) || name.startsWith(`requests.${DEVICE_CLASS}`))),
  isInScope: podIsInScope,
  problem: (bounds, { spec }) => {
    const own = [...Object.keys(spec.resources?.requests ?? {}), ...Object.keys(spec.resources?.limits ?? {})];
    if (own.some(isPodResource)) return undefined;
    const needed = bounds.filter((name) => /^(?:requests\.|limits\.)?(?:cpu|memory)$/.test(name)).sort();
    const missing = needed.flatMap((name) => {
      const containers = [...(spec.containers ?? []), ...(spec.initContainers ?? [])].filter(({ resources }) => {
        const [, part = 'requests', resource = ''] = /^(?:(requests|limits)\.)?(.*)$/.exec(name) ?? [];
        return resources[part as 'requests' | 'limits']?.[resource] === undefined;
      });
      const names = [...new Set(containers.map((container) => container.name))].sort();
      return names.length === 0 ? [] : [`${name} for: ${names.join(',')}`];
    });
    return missing.length === 0 ? undefined : `must specify ${missing.join('; ')}`;
  },
};

/** A container that is being resized counts with the larger of its desired and its actual resources. */
function specInUse({ spec, status }: Pod): PodSpec {
  const statuses = byName([...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])]);
  if (statuses.size === 0) return spec;
  const isInfeasible = status.conditions?.some(
    ({ type, reason }) => type === 'PodResizePending' && reason === 'Infeasible',
  );
  const inUse = (container: Container): Container => {
    const { resources: actual, allocatedResources } = statuses.get(container.name) ?? {};
    if (actual === undefined) return container;
    const desired = isInfeasible ? undefined : container.resources;
    const requests = largestOfEach([desired?.requests, actual.requests, allocatedResources]);
    return { ...container, resources: { requests, limits: largestOfEach([desired?.limits, actual.limits]) } };
  };
  return {
    ...spec,
    containers: (spec.containers ?? []).map(inUse),
    initContainers: (spec.initContainers ?? []).map((one) => (one.restartPolicy === 'Always' ? inUse(one) : one)),
  };
}

function largestOfEach(lists: readonly (Readonly<Record<string, string>> | undefined)[]): Record<string, string> {
  const found = new Map<string, Quantity>();
  for (const [name, amount] of lists.flatMap((list) => [...parseAmounts(list)]))
    if (amount.nanos >= (found.get(name)?.nanos ?? 0n)) found.set(name, amount);
  return Object.fromEntries([...found].map(([name, amount]) => [name, formatQuantity(amount)]));
}

function hasEnded({ metadata, status }: Pod, nowMs: number): boolean {
  if (status.phase === 'Failed' || status.phase === 'Succeeded') return true;
  const { deletionTimestamp: deleted, deletionGracePeriodSeconds: grace } = metadata;
  return Boolean(deleted) && grace !== undefined && nowMs > Date.parse(deleted ?? '') + grace * 1000;
}

function computeUsage(requests: Amounts, limits: Amounts): Amounts {
  const usage = new Map([['pods', ONE]]);
  for (const [name, amount] of requests) {
    if (COMPUTE.includes(name) || isHugePage(name)) usage.set(name, amount).set(`requests.${name}`, amount);
    else if (isExtendedResource(name) || name.startsWith(DEVICE_CLASS)) usage.set(`requests.${name}`, amount);
  }
  for (const [name, amount] of limits) if (COMPUTE.includes(name)) usage.set(`limits.${name}`, amount);
  return usage;
}

function podIsInScope(requirement: ScopedResourceSelectorRequirement, { spec }: Pod): boolean {
  const isTerminating = (spec.activeDeadlineSeconds ?? -1) >= 0;
  switch (requirement.scopeName) {
    case 'Terminating':
      return isTerminating;
    case 'NotTerminating':
      return !isTerminating;
    case 'BestEffort':
      return qosClassOf(spec) === 'BestEffort';
    case 'NotBestEffort':
      return qosClassOf(spec) !== 'BestEffort';
    case 'PriorityClass':
      return isAmong(requirement, spec.priorityClassName ? [spec.priorityClassName] : []);
    case 'CrossNamespacePodAffinity':
      return looksAtOtherNamespaces(spec);
    default:
      return false;
  }
}

/** Reports whether one of the names satisfies the requirement or, without names, whether it requires none. */
function isAmong({ operator, values = [] }: ScopedResourceSelectorRequirement, names: readonly string[]): boolean {
  if (operator === 'Exists') return names.length > 0;
  if (operator === 'DoesNotExist') return names.length === 0;
  if (operator === 'In') return names.some((name) => values.includes(name));
  return operator === 'NotIn' && (names.length === 0 || names.some((name) => !values.includes(name)));
}

function looksAtOtherNamespaces({ affinity }: PodSpec): boolean {
  const terms = [affinity?.podAffinity, affinity?.podAntiAffinity].flatMap((one): readonly PodAffinityTerm[] => [
    ...(one?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(one?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
  ]);
  return terms.some(
    ({ namespaces = [], namespaceSelector }) => namespaces.length > 0 || namespaceSelector !== undefined,
  );
}

const BY_CLASS = '.storageclass.storage.k8s.io/';
const CLAIM_BOUNDS = ['persistentvolumeclaims', 'requests.storage'];

const CLAIM_RULES: QuotaRules<PersistentVolumeClaim> = {
  usage: ({ metadata, spec, status }) => {
    const name = metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? spec.storageClassName ?? '';
    const sizes = [spec.resources.requests?.['storage'], status.allocatedResources?.['storage']];
    const amounts: [string, Quantity][] = [['persistentvolumeclaims', ONE]];
    if (sizes[0] !== undefined) amounts.push(['requests.storage', largest(sizes)]);
    return new Map([
      ['count/persistentvolumeclaims', ONE],
      ...amounts,
      ...(name === '' ? [] : amounts.map(([of, amount]) => [`${name}${BY_CLASS}${of}`, amount] as const)),
    ]);
  },
  isBound: (name) =>
    name === 'count/persistentvolumeclaims' ||
    CLAIM_BOUNDS.some((bound) => name === bound || name.endsWith(`${BY_CLASS}${bound}`)),
  isInScope: (requirement, { spec, status }) =>
    requirement.scopeName === 'VolumeAttributesClass' &&
    isAmong(
      requirement,
      [
        spec.volumeAttributesClassName,
        status.currentVolumeAttributesClassName,
        status.modifyVolumeStatus?.targetVolumeAttributesClassName,
      ].flatMap((name) => (name ? [name] : [])),
    ),
};

/** The largest size, in whole bytes. */
function largest(sizes: readonly (string | undefined)[]): Quantity {
  const quantities = sizes.flatMap((size) => parseQuantity(size ?? '') ?? []);
  const found = quantities.reduce((a, b) => (b.nanos > a.nanos ? b : a));
  return { ...found, nanos: ((found.nanos + ONE.nanos - 1n) / ONE.nanos) * ONE.nanos };
}

const SERVICE_BOUNDS = ['count/services', 'services', 'services.nodeports', 'services.loadbalancers'];

const SERVICE_RULES: QuotaRules<Service> = {
  usage: ({ spec }) => {
    const ports = spec.ports ?? [];
    const isBalanced = spec.type === 'LoadBalancer';
    const given = ports.filter(({ nodePort }) => nodePort).length;
    const nodePorts = isBalanced && spec.allocateLoadBalancerNodePorts === false ? given : ports.length;
    return new Map([
      ['count/services', ONE],
      ['services', ONE],
      ['services.loadbalancers', times(isBalanced ? 1 : 0)],
      ['services.nodeports', times(isBalanced || spec.type === 'NodePort' ? nodePorts : 0)],
    ]);
  },
  isBound: (name) => SERVICE_BOUNDS.includes(name),
};

const DEVICES = '.deviceclass.resource.k8s.io/devices';
const CLAIM_COUNT = 'count/resourceclaims.resource.k8s.io';
/** A request for all devices counts as the most that a claim can be allocated. */
const ALL_DEVICES = 32;

const DEVICE_RULES: QuotaRules<ResourceClaim> = {
  usage: ({ spec }) => {
    const totals = new Map([[CLAIM_COUNT, 1]]);
    for (const { exactly, firstAvailable } of spec.devices.requests ?? []) {
      // Only one alternative is allocated, and it is not known which.
      const worst = new Map<string, number>();
      for (const { deviceClassName, allocationMode, count = 0 } of firstAvailable ?? (exactly ? [exactly] : [])) {
        const name = `${deviceClassName}${DEVICES}`;
        worst.set(name, Math.max(worst.get(name) ?? 0, allocationMode === 'All' ? ALL_DEVICES : Number(count)));
      }
      for (const [name, count] of worst) totals.set(name, (totals.get(name) ?? 0) + count);
    }
    return new Map([...totals].map(([name, count]) => [name, times(count)]));
  },
  isBound: (name) => name === CLAIM_COUNT || name.endsWith(DEVICES),
};
