import { formatQuantity } from '../../scheme/quantity.ts';
import type { Pod, PodStatus } from './pod.ts';
import type { Container } from './pod-spec/containers.ts';
import { dropInitContainerAnnotations, setPodSpecDefaults } from './pod-spec/defaults.ts';
import type { PodSpec } from './pod-spec/pod-spec.ts';
import { type Amounts, amountsOfContainers, isHugePage, isPodResource } from './pod-spec/resources.ts';

/**
 * Sets the defaults of a Pod: those of templates, plus those that apply only to Pods. Source: Kubernetes
 * apis/core/v1/defaults.go SetDefaults_Pod.
 */
export function setPodDefaults({ metadata, spec, status }: Pod): void {
  dropInitContainerAnnotations(metadata);
  alignPodIps(status);
  setPodSpecDefaults(spec);
  if ((spec.terminationGracePeriodSeconds ?? 0) < 0) spec.terminationGracePeriodSeconds = 1;
  const containers = [...(spec.containers ?? []), ...(spec.initContainers ?? [])];
  for (const { resources } of containers)
    if (resources.limits !== undefined) resources.requests = { ...resources.limits, ...resources.requests };
  setPodResourceDefaults(spec);
  spec.enableServiceLinks ??= true;
  if (spec.hostNetwork) setHostPorts(containers);
}

/** With host networking, hostPort defaults to containerPort. */
function setHostPorts(containers: readonly Container[]): void {
  for (const { ports = [] } of containers) for (const port of ports) port.hostPort ||= port.containerPort;
}

/** If some Pod-level resources are set, derives the others from the containers. */
function setPodResourceDefaults(spec: PodSpec): void {
  const { resources } = spec;
  if (resources === undefined) return;
  const { limits = {}, requests = {} } = resources;
  if (Object.keys(limits).length + Object.keys(requests).length === 0) return;
  const hugePages = only(
    amountsOfContainers(spec, 'limits'),
    (name) => isHugePage(name) && !Object.hasOwn(requests, name),
  );
  const allLimits = { ...hugePages, ...limits };
  if (Object.keys(allLimits).length === 0) return;
  resources.limits = allLimits;
  const ofContainers = only(amountsOfContainers(spec, 'requests'), (name) => isPodResource(name) && !isHugePage(name));
  const ofLimits = Object.fromEntries(Object.entries(allLimits).filter(([name]) => isPodResource(name)));
  const allRequests = { ...ofLimits, ...ofContainers, ...requests };
  if (Object.keys(allRequests).length > 0) resources.requests = allRequests;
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
