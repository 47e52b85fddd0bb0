import { type FieldError, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { emptyAt } from '../../scheme/empty-lists.ts';
import { dns1123Label, dns1123Subdomain, wildcardSubdomain } from '../../scheme/names.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { parseIp } from '../meta/ip.ts';
import { ipWarnings, legacyIp } from '../meta/ip-rules.ts';
import { portNameFaults, portNumber } from '../meta/ports.ts';
import { ingressV1beta1 } from '../stored-versions/networking.ts';
import { type HTTPIngressPath, type Ingress, type IngressBackend, type IngressRule, ingress } from './ingress.ts';
import { validateTypedReference } from './typed-reference.ts';

const CLASS = 'kubernetes.io/ingress.class';

/** Ingress. Source: Kubernetes networking/v1, registry/networking/ingress. */
export const ingresses = defineKind(ingress, {
  plural: 'ingresses',
  shortNames: ['ing'],
  scope: 'Namespaced',
  metadataChecks: { onUpdate: ['create', 'update'] },
  olderVersions: { v1beta1: ingressV1beta1, 'extensions/v1beta1': ingressV1beta1 },
  subresources: [
    statusOf(ingress, {
      validate: validateStatus,
      warnings: ({ status }) =>
        (status.loadBalancer.ingress ?? []).flatMap(({ ip = '' }, i) => [
          ...ipWarnings(`status.loadBalancer.ingress[${i}]`, ip),
        ]),
    }),
  ],
  generationOf: ({ spec }) => spec,
  validate: (object) => [...validateIngress(object), ...validateClassAnnotation(object)],
  validateUpdate: validateIngress,
  warnings: ({ metadata, spec }, old) =>
    old === undefined && metadata.annotations?.[CLASS] !== undefined && spec.ingressClassName === undefined
      ? [`annotation "${CLASS}" is deprecated, please use 'spec.ingressClassName' instead`]
      : [],

  definition: { storagePath: 'ingress' },
  columns: [
    nameColumn,
    column('Class', 'Name of the IngressClass.', ({ spec }) => spec.ingressClassName ?? '<none>'),
    column('Hosts', 'Hosts that the rules match.', hostsText),
    column('Address', 'Addresses at which the load balancer accepts traffic.', ({ status }) => {
      const points = (status.loadBalancer.ingress ?? []).map(({ ip, hostname }) => ip || hostname || '');
      return [...new Set(points.filter((point) => point !== ''))].sort().join(',');
    }),
    column('Ports', 'Ports on which the Ingress accepts traffic.', ({ spec }) =>
      (spec.tls ?? []).length > 0 ? '80, 443' : '80',
    ),
    ageColumn,
  ],
});

const SHOWN = 3;

function hostsText({ spec }: Ingress): string {
  const rules = spec.rules ?? [];
  const hosts = rules.slice(0, SHOWN).flatMap(({ host = '' }) => (host === '' ? [] : [host]));
  if (hosts.length === 0 && rules.length <= SHOWN) return '*';
  const text = hosts.join(',') || '*';
  return rules.length > SHOWN && hosts.length === SHOWN ? `${text} + ${rules.length - SHOWN} more...` : text;
}

function validateClassAnnotation({ metadata, spec }: Ingress): readonly FieldError[] {
  const named = metadata.annotations?.[CLASS];
  if (named === undefined || spec.ingressClassName === undefined || named === spec.ingressClassName) return [];
  return [fieldInvalid(`annotations.${CLASS}`, named, 'must match `ingressClassName` when both are specified')];
}

/** `old`: names of Secrets and rules of wildcard hosts that an earlier version accepted may stay. */
function validateIngress({ spec }: Ingress, old?: Ingress): readonly FieldError[] {
  const { rules = [], tls = [], defaultBackend, ingressClassName } = spec;
  const errors: FieldError[] = [];
  if (rules.length === 0 && defaultBackend === undefined)
    errors.push(
      fieldInvalid(
        'spec',
        spec.rules ?? emptyAt(spec, 'rules'),
        'either `defaultBackend` or `rules` must be specified',
      ),
    );
  if (defaultBackend !== undefined) errors.push(...validateBackend(defaultBackend, 'spec.defaultBackend'));
  const keepsRules = (old?.spec.rules ?? []).some(
    (rule) => isWildcard(rule.host) && validatePaths(rule, '').length > 0,
  );
  for (const [i, rule] of rules.entries()) {
    const field = `spec.rules[${i}]`;
    errors.push(...validateHost(rule.host ?? '', `${field}.host`));
    if (!isWildcard(rule.host) || !keepsRules) errors.push(...validatePaths(rule, field));
  }
  const keepsNames = (old?.spec.tls ?? []).some(({ secretName = '' }) => secretFaults(secretName).length > 0);
  for (const [i, { hosts = [], secretName = '' }] of tls.entries()) {
    const field = `spec.tls[${i}]`;
    for (const [at, host] of hosts.entries())
      errors.push(...hostFaults(host).map((text) => fieldInvalid(`${field}.hosts[${at}]`, host, text)));
    if (!keepsNames)
      errors.push(...secretFaults(secretName).map((text) => fieldInvalid(`${field}.secretName`, secretName, text)));
  }
  if (ingressClassName !== undefined)
    for (const text of dns1123Subdomain(ingressClassName))
      errors.push(fieldInvalid('spec.ingressClassName', ingressClassName, text));
  return errors;
}

const isWildcard = (host: string | undefined): boolean => host?.includes('*') === true;
const hostFaults = (host: string): readonly string[] =>
  isWildcard(host) ? wildcardSubdomain(host) : dns1123Subdomain(host);
const secretFaults = (name: string): readonly string[] => (name === '' ? [] : dns1123Subdomain(name));

function validateHost(host: string, field: string): readonly FieldError[] {
  if (host === '') return [];
  const faults = hostFaults(host).map((text) => fieldInvalid(field, host, text));
  return parseIp(host) === undefined
    ? faults
    : [fieldInvalid(field, host, 'must be a DNS name, not an IP address'), ...faults];
}

function validatePaths({ http }: IngressRule, field: string): readonly FieldError[] {
  if (http === undefined) return [];
  const paths = http.paths ?? [];
  if (paths.length === 0) return [fieldRequired(`${field}.http.paths`, '')];
  return paths.flatMap((path, i) => [...validatePath(path, `${field}.http.paths[${i}]`)]);
}

const BAD_PARTS = ['//', '/./', '/../', '%2f', '%2F'];
const BAD_ENDS = ['/..', '/.'];
const TYPES = ['Exact', 'ImplementationSpecific', 'Prefix'] as const;

function validatePath({ path = '', pathType, backend }: HTTPIngressPath, field: string): readonly FieldError[] {
  if (pathType === undefined || pathType === null)
    return [fieldRequired(`${field}.pathType`, 'pathType must be specified')];
  const refuse = (why: string): FieldError => fieldInvalid(`${field}.path`, path, why);
  const errors: FieldError[] = [];
  if (!TYPES.some((known) => known === pathType)) errors.push(fieldNotSupported(`${field}.pathType`, pathType, TYPES));
  else if (!path.startsWith('/') && (path !== '' || pathType !== 'ImplementationSpecific'))
    errors.push(refuse('must be an absolute path'));
  if (pathType === 'Exact' || pathType === 'Prefix') {
    for (const part of BAD_PARTS) if (path.includes(part)) errors.push(refuse(`must not contain '${part}'`));
    for (const end of BAD_ENDS) if (path.endsWith(end)) errors.push(refuse(`cannot end with '${end}'`));
  }
  return [...errors, ...validateBackend(backend, `${field}.backend`)];
}

function validateBackend({ service, resource }: IngressBackend, field: string): readonly FieldError[] {
  if (service !== undefined && resource !== undefined)
    return [fieldInvalid(field, '', 'cannot set both resource and service backends')];
  if (resource !== undefined) return validateTypedReference(resource, `${field}.resource`);
  if (service === undefined) return [fieldInvalid(field, '', 'resource or service backend is required')];
  const { name = '', port } = service;
  const at = `${field}.service`;
  const errors: FieldError[] =
    name === ''
      ? [fieldRequired(`${at}.name`, '')]
      : dns1123Label(name).map((text) => fieldInvalid(`${at}.name`, name, text));
  const { name: portName = '', number = 0 } = port;
  if (portName !== '' && number !== 0) errors.push(fieldInvalid(field, '', 'cannot set both port name & port number'));
  else if (portName !== '')
    errors.push(...portNameFaults(portName).map((text) => fieldInvalid(`${at}.port.name`, portName, text)));
  else if (number !== 0) errors.push(...portNumber(number, `${at}.port.number`));
  else errors.push(fieldRequired(field, 'port name or number is required'));
  return errors;
}

function validateStatus({ status }: Ingress, old: Ingress): readonly FieldError[] {
  const existing = (old.status.loadBalancer.ingress ?? []).flatMap(({ ip }) => (ip ? [ip] : []));
  return (status.loadBalancer.ingress ?? []).flatMap(({ ip = '', hostname = '' }, i) => {
    const field = `status.loadBalancer.ingress[${i}]`;
    const errors = ip === '' ? [] : [...legacyIp(`${field}.ip`, ip, existing)];
    if (hostname === '') return errors;
    errors.push(...dns1123Subdomain(hostname).map((text) => fieldInvalid(`${field}.hostname`, hostname, text)));
    if (parseIp(hostname) !== undefined)
      errors.push(fieldInvalid(`${field}.hostname`, hostname, 'must be a DNS name, not an IP address'));
    return errors;
  });
}
