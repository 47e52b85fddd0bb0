import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { dns1123Subdomain } from '../../scheme/names.ts';
import { parseIp } from '../meta/ip.ts';
import { legacyIp } from '../meta/ip-rules.ts';
import { portNumber } from '../meta/ports.ts';
import type { LoadBalancerIngress, Service } from './service.ts';
import { isReachedFromOutside, needsHealthCheck } from './service-traits.ts';

/** Validation of traffic policies and of the load balancer status. Source: Kubernetes core/validation. */

const POLICIES = ['Cluster', 'Local'] as const;
const DISTRIBUTIONS = ['PreferClose', 'PreferSameZone', 'PreferSameNode'] as const;
const isOneOf = (values: readonly string[], value: string | undefined): boolean =>
  value !== undefined && values.includes(value);

export function validateTraffic(service: Service): readonly FieldError[] {
  const { type, externalTrafficPolicy = '', internalTrafficPolicy, trafficDistribution } = service.spec;
  const errors: FieldError[] = [];
  const external = 'spec.externalTrafficPolicy';
  if (!isReachedFromOutside(service)) {
    if (externalTrafficPolicy !== '')
      errors.push(fieldInvalid(external, externalTrafficPolicy, 'may only be set for externally-accessible services'));
  } else if (externalTrafficPolicy === '') errors.push(fieldRequired(external, ''));
  else if (!isOneOf(POLICIES, externalTrafficPolicy))
    errors.push(fieldNotSupported(external, externalTrafficPolicy, POLICIES));
  errors.push(...validateHealthCheck(service));
  const internal = 'spec.internalTrafficPolicy';
  if (internalTrafficPolicy === undefined) {
    if (type === 'ClusterIP' || type === 'NodePort' || type === 'LoadBalancer')
      errors.push(fieldRequired(internal, ''));
  } else if (!isOneOf(POLICIES, internalTrafficPolicy))
    errors.push(fieldNotSupported(internal, internalTrafficPolicy, POLICIES));
  if (trafficDistribution !== undefined && !isOneOf(DISTRIBUTIONS, trafficDistribution))
    errors.push(fieldNotSupported('spec.trafficDistribution', trafficDistribution, DISTRIBUTIONS));
  return errors;
}

function validateHealthCheck(service: Service): readonly FieldError[] {
  const { healthCheckNodePort = 0 } = service.spec;
  const field = 'spec.healthCheckNodePort';
  if (needsHealthCheck(service))
    return healthCheckNodePort === 0 ? [fieldRequired(field, '')] : portNumber(healthCheckNodePort, field);
  const why = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'";
  return healthCheckNodePort === 0 ? [] : [fieldInvalid(field, healthCheckNodePort, why)];
}

/** Validates the load balancer addresses in the status. */
export function validateServiceStatus({ status, spec }: Service, old: Service): readonly FieldError[] {
  const field = 'status.loadBalancer.ingress';
  const ingress = status.loadBalancer.ingress ?? [];
  if (spec.type !== 'LoadBalancer' && ingress.length > 0)
    return [fieldForbidden(field, "may only be used when `spec.type` is 'LoadBalancer'")];
  const existing = (old.status.loadBalancer.ingress ?? []).flatMap(({ ip }) => (ip ? [ip] : []));
  return ingress.flatMap((point, i) => [...validateIngress(point, `${field}[${i}]`, existing)]);
}

function validateIngress(
  { ip = '', ipMode, hostname = '' }: LoadBalancerIngress,
  field: string,
  existing: readonly string[],
): readonly FieldError[] {
  const errors = ip === '' ? [] : [...legacyIp(`${field}.ip`, ip, existing)];
  const mode = `${field}.ipMode`;
  if (ipMode === undefined) {
    if (ip !== '') errors.push(fieldRequired(mode, 'must be specified when `ip` is set'));
  } else if (ip === '') errors.push(fieldForbidden(mode, 'may not be specified when `ip` is not set'));
  else if (!isOneOf(['Proxy', 'VIP'], ipMode)) errors.push(fieldNotSupported(mode, ipMode, ['Proxy', 'VIP']));
  if (hostname === '') return errors;
  errors.push(...dns1123Subdomain(hostname).map((text) => fieldInvalid(`${field}.hostname`, hostname, text)));
  if (parseIp(hostname) !== undefined)
    errors.push(fieldInvalid(`${field}.hostname`, hostname, 'must be a DNS name, not an IP address'));
  return errors;
}
