import { labelName } from '../../scheme/names.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { cidrWarnings, ipWarnings } from '../meta/ip-rules.ts';
import { type Service, service } from './service.ts';
import { serviceProxy } from './service-connect.ts';
import { completeStoredService, dropFieldsOfOldType } from './service-intent.ts';
import { validateService, validateServiceUpdate } from './service-rules.ts';
import { validateServiceStatus } from './service-traffic-rules.ts';
import { isReachedFromOutside, NO_CLUSTER_IP } from './service-traits.ts';

/** Service. Source: Kubernetes core/v1, registry/core/service. */
export const services = defineKind(service, {
  plural: 'services',
  shortNames: ['svc'],
  categories: ['all'],
  scope: 'Namespaced',
  undelete: { wave: 'services' },
  subresources: [
    serviceProxy(),
    statusOf(service, {
      validate: validateServiceStatus,
      warnings: ({ status }) =>
        (status.loadBalancer.ingress ?? []).flatMap(({ ip = '' }, i) =>
          ip === '' ? [] : [...ipWarnings(`status.loadBalancer.ingress[${i}]`, ip)],
        ),
    }),
  ],
  fieldSelectors: {
    'spec.clusterIP': ({ spec }) => spec.clusterIP ?? '',
    'spec.type': ({ spec }) => spec.type ?? '',
  },
  defaults: setServiceDefaults,
  completeStored: completeStoredService,
  prepareForUpdate: dropFieldsOfOldType,
  validate: validateService,
  validateUpdate: validateServiceUpdate,
  warnings: serviceWarnings,
  strategy: { validateName: labelName, allowCreateOnUpdate: true, returnsDeleted: true },
  definition: { storagePath: 'services/specs' },
  columns: [
    nameColumn,
    column('Type', 'Type of the Service.', ({ spec }) => spec.type ?? ''),
    column(
      'Cluster-IP',
      'IP address of the Service within the cluster.',
      ({ spec }) => spec.clusterIPs?.[0] ?? '<none>',
    ),
    column('External-IP', 'Addresses at which the Service is reachable from outside the cluster.', outsideText),
    column('Port(s)', 'Ports of the Service, with their node ports and protocols.', portsText),
    ageColumn,
    column('Selector', 'Labels of the Pods that back the Service.', ({ spec }) => selectorOf(spec.selector), {
      priority: 1,
    }),
  ],
});

const AFFINITY_SECONDS = 10_800;

function setServiceDefaults(object: Service): void {
  const { spec, status } = object;
  spec.sessionAffinity ||= 'None';
  if (spec.sessionAffinity === 'None') delete spec.sessionAffinityConfig;
  if (spec.sessionAffinity === 'ClientIP' && spec.sessionAffinityConfig?.clientIP?.timeoutSeconds === undefined)
    spec.sessionAffinityConfig = { clientIP: { timeoutSeconds: AFFINITY_SECONDS } };
  spec.type ||= 'ClusterIP';
  for (const port of spec.ports ?? []) {
    port.protocol ||= 'TCP';
    if (port.targetPort === undefined || port.targetPort === 0 || port.targetPort === '')
      port.targetPort = port.port ?? 0;
  }
  if (isReachedFromOutside(object)) spec.externalTrafficPolicy ||= 'Cluster';
  if (spec.type !== 'ExternalName') spec.internalTrafficPolicy ??= 'Cluster';
  // An earlier version of kube-apiserver set it here, where it has no meaning.
  else if (spec.internalTrafficPolicy === 'Cluster' || spec.internalTrafficPolicy === 'Local')
    delete spec.internalTrafficPolicy;
  if (spec.type !== 'LoadBalancer') return;
  spec.allocateLoadBalancerNodePorts ??= true;
  for (const point of status.loadBalancer.ingress ?? []) if (point.ip) point.ipMode ??= 'VIP';
}

function serviceWarnings({ metadata, spec }: Service): readonly string[] {
  const { externalIPs = [], clusterIPs = [], type, trafficDistribution } = spec;
  const warnings: string[] = [];
  if (metadata.annotations?.['service.kubernetes.io/topology-aware-hints'] !== undefined)
    warnings.push(
      'annotation service.kubernetes.io/topology-aware-hints is deprecated, please use service.kubernetes.io/topology-mode instead',
    );
  const isHeadless = type === 'ClusterIP' && spec.clusterIP === NO_CLUSTER_IP;
  if (!isHeadless) warnings.push(...clusterIPs.flatMap((ip, i) => [...ipWarnings(`spec.clusterIPs[${i}]`, ip)]));
  else {
    if (spec.loadBalancerIP) warnings.push('spec.loadBalancerIP is ignored for headless services');
    if (externalIPs.length > 0) warnings.push('spec.externalIPs is ignored for headless services');
    if (spec.sessionAffinity !== 'None') warnings.push('spec.SessionAffinity is ignored for headless services');
  }
  warnings.push(...externalIPs.flatMap((ip, i) => [...ipWarnings(`spec.externalIPs[${i}]`, ip)]));
  if (externalIPs.length > 0 && !isHeadless && type !== 'ExternalName')
    warnings.push('spec.externalIPs is deprecated and may no longer be implemented in some clusters');
  warnings.push(...ipWarnings('spec.loadBalancerIP', spec.loadBalancerIP ?? ''));
  for (const [i, range] of (spec.loadBalancerSourceRanges ?? []).entries())
    warnings.push(...cidrWarnings(`spec.loadBalancerSourceRanges[${i}]`, range));
  if (type === 'ExternalName' && externalIPs.length > 0)
    warnings.push('spec.externalIPs is ignored when spec.type is "ExternalName"');
  if (type !== 'ExternalName' && spec.externalName)
    warnings.push('spec.externalName is ignored when spec.type is not "ExternalName"');
  if (trafficDistribution === 'PreferClose')
    warnings.push('spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"');
  return warnings;
}

function outsideText({ spec, status }: Service): string {
  const { type, externalIPs = [], externalName = '' } = spec;
  if (type === 'ExternalName') return externalName;
  if (type !== 'LoadBalancer') return externalIPs.join(',') || '<none>';
  const points = (status.loadBalancer.ingress ?? []).map(({ ip, hostname }) => ip || hostname || '');
  const known = [...new Set(points.filter((point) => point !== ''))].sort();
  return [...known, ...externalIPs].join(',') || '<pending>';
}

function portsText({ spec }: Service): string {
  const ports = (spec.ports ?? []).map(
    ({ port = 0, nodePort = 0, protocol }) => `${port}${nodePort > 0 ? `:${nodePort}` : ''}/${protocol}`,
  );
  return ports.join(',') || '<none>';
}

const selectorOf = (selector: Readonly<Record<string, string>> | undefined): string =>
  Object.entries(selector ?? {})
    .map(([key, value]) => `${key}=${value}`)
    .sort()
    .join(',') || '<none>';
