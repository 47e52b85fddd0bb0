import { formatQuantity, parseQuantity } from '../../scheme/quantity.ts';
import { serves } from '../gates/serving.ts';
import type { Pod, PodStatus } from './pod.ts';
import type { Container } from './pod-spec/containers.ts';
import { dropInitContainerAnnotations, setPodSpecDefaults } from './pod-spec/defaults.ts';
import type { PodSpec } from './pod-spec/pod-spec.ts';
import { type Amounts, amountsOfContainers, isHugePage, isPodResource } from './pod-spec/resources.ts';

/**
 * Sets the defaults of a Pod: those of templates, plus those that apply only to Pods. Source: Kubernetes
 * apis/core/v1/defaults.go SetDefaults_Pod.
 */
export function setPodDefaults(pod: Pod): void {
  setFixedPodDefaults(pod);
  setPodResourceDefaults(pod.spec);
}

/** Sets the defaults of a Pod, except for its Pod-level resources. */
export function setFixedPodDefaults({ metadata, spec, status }: Pod): void {
  dropInitContainerAnnotations(metadata);
  alignPodIps(status);
  setPodSpecDefaults(spec);
  if ((spec.terminationGracePeriodSeconds ?? 0) < 0) spec.terminationGracePeriodSeconds = 1;
  const containers = [...(spec.containers ?? []), ...(spec.initContainers ?? [])];
  for (const { resources } of containers)
    if (resources.limits !== undefined) resources.requests = { ...resources.limits, ...resources.requests };
  spec.enableServiceLinks ??= true;
  if (spec.hostNetwork) setHostPorts(containers);
}

/** With host networking, hostPort defaults to containerPort. */
function setHostPorts(containers: readonly Container[]): void {
  for (const { ports = [] } of containers) for (const port of ports) port.hostPort ||= port.containerPort;
}

/** If a Pod has Pod-level limits, derives its missing requests. */
function setPodResourceDefaults(spec: PodSpec): void {
  if (!hasPodResources(spec)) return;
  deriveHugePageLimits(spec);
  if (Object.keys(spec.resources.limits ?? {}).length > 0) deriveRequests(spec);
}

/**
 * If a Pod has any Pod-level resource, derives its missing requests, and the limits that all containers have. Source:
 * Kubernetes api/pod DefaultPodLevelResources.
 */
export function derivePodResources(spec: PodSpec): void {
  if (!hasPodResources(spec)) return;
  deriveHugePageLimits(spec);
  deriveRequests(spec);
  const { resources } = spec;
  const containers = [...(spec.containers ?? []), ...(spec.initContainers ?? []), ...(spec.ephemeralContainers ?? [])];
  const isUnlimited = (limit: string | undefined): boolean =>
    limit === undefined || (limit === '0' && serves({ since: '1.38' }));
  for (const [name, sum] of amountsOfContainers(spec, 'limits')) {
    const request = isPodResource(name) ? resources.requests?.[name] : undefined;
    if (request === undefined || containers.some((one) => isUnlimited(one.resources.limits?.[name]))) continue;
    resources.limits ??= {};
    resources.limits[name] ??= (parseQuantity(request)?.nanos ?? 0n) > sum.nanos ? request : formatQuantity(sum);
  }
}

/** Keeps the Pod-level resources if a client that does not know them has omitted them. */
export function keepPodResources({ spec }: Pod, old: Pod): void {
  if (old.spec.resources !== undefined) spec.resources ??= structuredClone(old.spec.resources);
}

type WithResources = PodSpec & { resources: NonNullable<PodSpec['resources']> };

const hasPodResources = (spec: PodSpec): spec is WithResources =>
  spec.resources !== undefined && Object.keys({ ...spec.resources.limits, ...spec.resources.requests }).length > 0;

function deriveHugePageLimits(spec: WithResources): void {
  const { limits = {}, requests = {} } = spec.resources;
  const hugePages = only(
    amountsOfContainers(spec, 'limits'),
    (name) => isHugePage(name) && !Object.hasOwn(requests, name),
  );
  if (Object.keys(hugePages).length > 0) spec.resources.limits = { ...hugePages, ...limits };
}

function deriveRequests(spec: WithResources): void {
  const { limits = {}, requests = {} } = spec.resources;
  const ofContainers = only(amountsOfContainers(spec, 'requests'), (name) => isPodResource(name) && !isHugePage(name));
  const ofLimits = Object.fromEntries(Object.entries(limits).filter(([name]) => isPodResource(name)));
  const all = { ...ofLimits, ...ofContainers, ...requests };
  if (Object.keys(all).length > 0) spec.resources.requests = all;
}

const only = (amounts: Amounts, isWanted: (name: string) => boolean): { [name: string]: string } =>
  Object.fromEntries(
    [...amounts].filter(([name]) => isWanted(name)).map(([name, quantity]) => [name, formatQuantity(quantity)]),
  );

/** `podIP` is the first of `podIPs`. If they differ it takes precedence, because older clients set only that field. */
function alignPodIps(status: PodStatus): void {
  const first = status.podIPs?.[0]?.ip;
  if (status.podIP && status.podIP !== first) status.podIPs = [{ ip: status.podIP }];
  else if (first) status.podIP = first;
}
