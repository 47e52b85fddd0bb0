import {
  type FieldError,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
} from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { validateLabels } from '../../scheme/metadata.ts';
import { dns1123Label, dns1123Subdomain, qualifiedName } from '../../scheme/names.ts';
import { endpointIp, legacyCidr, legacyIp } from '../meta/ip-rules.ts';
import { portNumber, portNumberOrName, protocol } from '../meta/ports.ts';
import type { Service, ServicePort } from './service.ts';
import { validateAddressChange, validateAddresses } from './service-address-rules.ts';
import { validateTraffic } from './service-traffic-rules.ts';
import { isHeadless, needsHealthCheck } from './service-traits.ts';

/** Validation of Services. Source: Kubernetes core/validation validateService, ValidateServiceUpdate. */

const TYPES = ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort'] as const;
const BALANCER_ONLY = "may only be used when `type` is 'LoadBalancer'";
const HINTS = 'service.kubernetes.io/topology-aware-hints';
const MODE = 'service.kubernetes.io/topology-mode';

export function validateService(service: Service, old?: Service): readonly FieldError[] {
  const { spec } = service;
  return [
    ...validateTopology(service),
    ...validateType(service),
    ...validatePorts(service),
    ...(spec.selector === undefined ? [] : validateLabels(spec.selector, 'spec.selector')),
    ...validateAffinity(service),
    ...validateAddresses(service, old),
    ...(spec.externalIPs ?? []).flatMap((ip, i) => {
      const field = `spec.externalIPs[${i}]`;
      const errors = legacyIp(field, ip, old?.spec.externalIPs);
      return errors.length > 0 ? [...errors] : [...endpointIp(field, ip)];
    }),
    ...validateKnownType(spec.type),
    ...validateRepeatedPorts(service),
    ...validateSourceRanges(service, old),
    ...(spec.allocateLoadBalancerNodePorts !== undefined && spec.type !== 'LoadBalancer'
      ? [fieldForbidden('spec.allocateLoadBalancerNodePorts', BALANCER_ONLY)]
      : []),
    ...validateBalancerClass(service),
    ...validateTraffic(service),
  ];
}

export function validateServiceUpdate(next: Service, old: Service): readonly FieldError[] {
  const errors = [...validateAddressChange(next, old)];
  const areBalancers = next.spec.type === 'LoadBalancer' && old.spec.type === 'LoadBalancer';
  if (areBalancers && next.spec.loadBalancerClass !== old.spec.loadBalancerClass)
    errors.push(fieldInvalid('spec.loadBalancerClass', next.spec.loadBalancerClass, 'may not change once set'));
  errors.push(...validateBalancerClass(next));
  if (needsHealthCheck(next) && needsHealthCheck(old) && next.spec.healthCheckNodePort !== old.spec.healthCheckNodePort)
    errors.push(fieldForbidden('spec.healthCheckNodePort', 'field is immutable'));
  return [...errors, ...validateService(next, old)];
}

function validateTopology({ metadata }: Service): readonly FieldError[] {
  const { [HINTS]: hints, [MODE]: mode } = metadata.annotations ?? {};
  if (hints === undefined || mode === undefined || hints === mode) return [];
  const why = `must match annotations[${HINTS}] when both are specified`;
  return [fieldInvalid(`metadata.annotations[${MODE}]`, mode, why)];
}

function validateType(service: Service): readonly FieldError[] {
  const { type, ports = [], clusterIPs = [], ipFamilies = [], ipFamilyPolicy, externalName = '' } = service.spec;
  const errors: FieldError[] = [];
  if (ports.length === 0 && !isHeadless(service) && type !== 'ExternalName')
    errors.push(fieldRequired('spec.ports', ''));
  if (type === 'LoadBalancer' || type === 'NodePort') {
    const why = `may not be set to 'None' for ${type} services`;
    return isHeadless(service) ? [...errors, fieldInvalid('spec.clusterIPs[0]', clusterIPs[0], why)] : errors;
  }
  if (type !== 'ExternalName') return errors;
  const given = { clusterIPs: clusterIPs.length > 0, ipFamilies: ipFamilies.length > 0, ipFamilyPolicy };
  for (const [field, isGiven] of Object.entries(given))
    if (isGiven) errors.push(fieldForbidden(`spec.${field}`, 'may not be set for ExternalName services'));
  // A trailing dot marks a fully qualified name.
  const name = externalName.replace(/\.$/, '');
  if (name === '') return [...errors, fieldRequired('spec.externalName', '')];
  return [...errors, ...dns1123Subdomain(name).map((text) => fieldInvalid('spec.externalName', name, text))];
}

const validateKnownType = (type: string | undefined): readonly FieldError[] =>
  TYPES.some((known) => known === type) ? [] : [fieldNotSupported('spec.type', type, TYPES)];

function validatePorts({ spec }: Service): readonly FieldError[] {
  const ports = spec.ports ?? [];
  const names = new Set<string>();
  return ports.flatMap((port, i) => {
    const field = `spec.ports[${i}]`;
    const { name = '' } = port;
    const errors: FieldError[] = dns1123LabelErrors(name, `${field}.name`, ports.length > 1);
    if (name !== '' && names.has(name)) errors.push(fieldDuplicate(`${field}.name`, name));
    names.add(name);
    return [...errors, ...validatePort(port, field)];
  });
}

const dns1123LabelErrors = (name: string, field: string, isRequired: boolean): FieldError[] =>
  name === ''
    ? isRequired
      ? [fieldRequired(field, '')]
      : []
    : dns1123Label(name).map((text) => fieldInvalid(field, name, text));

const validatePort = (port: ServicePort, field: string): readonly FieldError[] => [
  ...portNumber(port.port, `${field}.port`),
  ...protocol(port.protocol, `${field}.protocol`),
  ...portNumberOrName(port.targetPort, `${field}.targetPort`),
  ...(port.appProtocol === undefined ? [] : qualifiedName(port.appProtocol)).map((text) =>
    fieldInvalid(`${field}.appProtocol`, port.appProtocol, text),
  ),
];

const MAX_AFFINITY_SECONDS = 86_400;

function validateAffinity({ spec }: Service): readonly FieldError[] {
  const { sessionAffinity, sessionAffinityConfig: config } = spec;
  const field = 'spec.sessionAffinityConfig';
  if (sessionAffinity === 'None')
    return config === undefined ? [] : [fieldForbidden(field, 'must not be set when session affinity is None')];
  if (sessionAffinity !== 'ClientIP')
    return [fieldNotSupported('spec.sessionAffinity', sessionAffinity, ['ClientIP', 'None'])];
  const seconds = config?.clientIP?.timeoutSeconds ?? 0;
  if (seconds > 0 && seconds <= MAX_AFFINITY_SECONDS) return [];
  const why = `must be greater than 0 and less than ${MAX_AFFINITY_SECONDS}`;
  return [fieldInvalid(`${field}.clientIP.timeoutSeconds`, seconds, why)];
}

/** Node ports and ports are each unique per protocol; a ClusterIP Service has no node ports. */
function validateRepeatedPorts({ spec }: Service): readonly FieldError[] {
  const ports = spec.ports ?? [];
  const at = (i: number): string => `spec.ports[${i}]`;
  const forbidden = ports.flatMap(({ nodePort = 0 }, i) =>
    spec.type === 'ClusterIP' && nodePort !== 0
      ? [fieldForbidden(`${at(i)}.nodePort`, "may not be used when `type` is 'ClusterIP'")]
      : [],
  );
  const isNodePortRepeated = repeats(ports.map(({ protocol, nodePort = 0 }) => `${protocol}/${nodePort}`));
  const isPortRepeated = repeats(ports.map(({ protocol, port = 0 }) => `${protocol}/${port}`));
  const nodePorts = ports.flatMap(({ nodePort = 0 }, i) =>
    nodePort !== 0 && isNodePortRepeated[i] ? [fieldDuplicate(`${at(i)}.nodePort`, nodePort)] : [],
  );
  const own = ports.flatMap(({ protocol: of = '', port = 0 }, i) => {
    if (!isPortRepeated[i]) return [];
    const found = { Name: '', Protocol: of, AppProtocol: null, Port: port, TargetPort: 0, NodePort: 0 };
    return [fieldDuplicate(at(i), found)];
  });
  return [...forbidden, ...nodePorts, ...own];
}

const RANGES = 'service.beta.kubernetes.io/load-balancer-source-ranges';

/** Validates the field or its legacy annotation. Whitespace around the values is accepted. */
function validateSourceRanges({ spec, metadata }: Service, old: Service | undefined): readonly FieldError[] {
  const ranges = spec.loadBalancerSourceRanges ?? [];
  const text = metadata.annotations?.[RANGES];
  const isBalancer = spec.type === 'LoadBalancer';
  if (ranges.length > 0) {
    // kube-apiserver spells the field's name this way.
    const field = 'spec.LoadBalancerSourceRanges';
    const existing = (old?.spec.loadBalancerSourceRanges ?? []).map((range) => range.trim());
    return [
      ...(isBalancer ? [] : [fieldForbidden(field, BALANCER_ONLY)]),
      ...ranges.flatMap((range, i) => [...legacyCidr(`${field}[${i}]`, range.trim(), existing)]),
    ];
  }
  if (text === undefined) return [];
  const field = `metadata.annotations[${RANGES}]`;
  const isKnown = old?.metadata.annotations?.[RANGES] === text || text.trim() === '';
  return [
    ...(isBalancer ? [] : [fieldForbidden(field, BALANCER_ONLY)]),
    ...(isKnown ? [] : text.split(',').flatMap((range) => [...legacyCidr(field, range.trim())])),
  ];
}

function validateBalancerClass({ spec }: Service): readonly FieldError[] {
  const { loadBalancerClass, type } = spec;
  const field = 'spec.loadBalancerClass';
  if (loadBalancerClass === undefined) return [];
  if (type !== 'LoadBalancer') return [fieldForbidden(field, BALANCER_ONLY)];
  return qualifiedName(loadBalancerClass).map((text) => fieldInvalid(field, loadBalancerClass, text));
}
