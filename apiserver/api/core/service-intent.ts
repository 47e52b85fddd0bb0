import type { IpFamily } from '../meta/ip.ts';
import { familyOf } from '../meta/ip-rules.ts';
import type { Service } from './service.ts';
import {
  getsNodePorts,
  isHeadless,
  isReachedFromOutside,
  needsClusterIp,
  needsHealthCheck,
  nodePortsOf,
  sameList,
  usesNodePorts,
} from './service-traits.ts';

/**
 * Interprets a change to one of several related fields. Both functions mutate `next`. Source: Kubernetes
 * registry/core/service strategy.go dropTypeDependentFields, storage.go patchAllocatedValues and normalizeClusterIPs.
 */

/** Clears the fields that the new type does not use. A field that the client also changed is left for validation. */
export function dropFieldsOfOldType(next: Service, old: Service): void {
  const { spec } = next;
  const { spec: before } = old;
  if (needsClusterIp(old) && !needsClusterIp(next)) {
    if (spec.clusterIP === before.clusterIP && sameList(spec.clusterIPs, before.clusterIPs)) {
      delete spec.clusterIP;
      delete spec.clusterIPs;
    }
    if (sameList(spec.ipFamilies, before.ipFamilies)) delete spec.ipFamilies;
    if (spec.ipFamilyPolicy === before.ipFamilyPolicy) delete spec.ipFamilyPolicy;
  }
  const known = new Set(nodePortsOf(old));
  const hasNewNodePort = nodePortsOf(next).some((port) => !known.has(port));
  if (usesNodePorts(old) && !usesNodePorts(next) && !hasNewNodePort)
    for (const port of spec.ports ?? []) delete port.nodePort;
  if (needsHealthCheck(old) && !needsHealthCheck(next) && spec.healthCheckNodePort === before.healthCheckNodePort)
    delete spec.healthCheckNodePort;
  if (before.type === 'LoadBalancer' && spec.type !== 'LoadBalancer') {
    if (spec.allocateLoadBalancerNodePorts === before.allocateLoadBalancerNodePorts)
      delete spec.allocateLoadBalancerNodePorts;
    if (spec.loadBalancerClass === before.loadBalancerClass) delete spec.loadBalancerClass;
  }
  if (
    isReachedFromOutside(old) &&
    !isReachedFromOutside(next) &&
    spec.externalTrafficPolicy === before.externalTrafficPolicy
  )
    delete spec.externalTrafficPolicy;
  if (spec.type !== 'LoadBalancer') next.status.loadBalancer = {};
}

/** Restores the allocated values that the client omitted, so that the same manifest can be applied twice. */
export function keepGivenValues(next: Service, old: Service): void {
  const { spec } = next;
  const { spec: before } = old;
  if (needsClusterIp(old) && needsClusterIp(next)) {
    if ((spec.clusterIP ?? '') === '' && before.clusterIP !== undefined) spec.clusterIP = before.clusterIP;
    if ((spec.clusterIPs ?? []).length === 0 && before.clusterIPs !== undefined)
      spec.clusterIPs = [...before.clusterIPs];
  }
  if (getsNodePorts(old) && getsNodePorts(next)) keepNodePorts(next, old);
  if (needsHealthCheck(old) && needsHealthCheck(next) && (spec.healthCheckNodePort ?? 0) === 0)
    spec.healthCheckNodePort = before.healthCheckNodePort ?? 0;
}

/** Ports are matched by name. */
function keepNodePorts(next: Service, old: Service): void {
  const sent = new Set(nodePortsOf(next));
  const byName = new Map((old.spec.ports ?? []).map(({ name = '', nodePort }) => [name, nodePort]));
  for (const port of next.spec.ports ?? []) {
    const before = byName.get(port.name ?? '');
    if ((port.nodePort ?? 0) === 0 && before !== undefined && !sent.has(before)) port.nodePort = before;
  }
}

/** Old clients set only `clusterIP`, so `clusterIPs` follows it. */
export function alignClusterIps({ spec }: Service, old: Service | undefined): void {
  const { clusterIP = '' } = spec;
  if (old === undefined) {
    if (clusterIP !== '' && (spec.clusterIPs ?? []).length === 0) spec.clusterIPs = [clusterIP];
    return;
  }
  const { clusterIP: before = '', clusterIPs = [] } = old.spec;
  if (clusterIPs.length > 0 && (spec.clusterIPs ?? []).length === 0 && before === clusterIP)
    spec.clusterIPs = [...clusterIPs];
  if (before === clusterIP || !sameList(spec.clusterIPs, clusterIPs)) return;
  if (clusterIP === '') delete spec.clusterIPs;
  else spec.clusterIPs = [clusterIP];
}

/**
 * Fills in the addresses and families of a Service that was stored before Kubernetes 1.20. A headless one has no address
 * that shows its family, so it needs the cluster's `primary` one.
 */
export function completeStoredService(service: Service, primary?: IpFamily): void {
  const { spec } = service;
  alignClusterIps(service, undefined);
  if (!needsClusterIp(service) || spec.ipFamilies?.length) return;
  const families = (spec.clusterIPs ?? []).flatMap((ip) => familyOf(ip) ?? []);
  if (isHeadless(service) && primary !== undefined) {
    families.push(primary);
    if (Object.keys(spec.selector ?? {}).length === 0) families.push(primary === 'IPv4' ? 'IPv6' : 'IPv4');
  }
  if (families.length === 0) return;
  spec.ipFamilies = families;
  spec.ipFamilyPolicy = families.length === 1 ? 'SingleStack' : 'RequireDualStack';
}
