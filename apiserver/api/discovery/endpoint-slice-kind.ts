import {
  type FieldError,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooMany,
} from '../../errors.ts';
import { validateLabels } from '../../scheme/metadata.ts';
import { dns1123Label, dns1123Subdomain, labelValue, qualifiedName } from '../../scheme/names.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { canonicalIp, endpointIp, familyOf, ipWarnings, legacyIp } from '../meta/ip-rules.ts';
import { immutable, same } from '../meta/rules.ts';
import { type Endpoint, type EndpointHints, type EndpointSlice, endpointSlice } from './endpoint-slice.ts';

const PROTOCOLS = ['SCTP', 'TCP', 'UDP'];

/** EndpointSlice. Source: Kubernetes discovery/v1, registry/discovery/endpointslice. */
export const endpointSlices = defineKind(endpointSlice, {
  plural: 'endpointslices',
  scope: 'Namespaced',
  metadataChecks: { onUpdate: ['create'] },
  undelete: { wave: 'services' },
  strategy: { countsDroppedFields: true },
  generationOf: ({ addressType, endpoints, ports, metadata }) => [
    addressType,
    endpoints,
    ports,
    metadata.labels ?? null,
  ],
  defaults: ({ ports }) => {
    for (const port of ports ?? []) {
      port.name ??= '';
      port.protocol ??= 'TCP';
    }
  },
  prepareForCreate: dropTopology,
  prepareForUpdate: (next, old) => {
    if (!same(next.endpoints, old.endpoints)) dropTopology(next);
  },
  validate: (slice) => [...validateSlice(slice), ...validateEndpoints(slice)],
  validateUpdate: (next, old) => [
    ...validateSlice(next),
    ...(same(next.endpoints, old.endpoints) ? [] : validateEndpoints(next)),
    ...immutable(next.addressType, old.addressType, 'addressType'),
  ],
  warnings: sliceWarnings,
  columns: [
    nameColumn,
    column('AddressType', 'Type of the addresses in the slice.', ({ addressType }) => addressType ?? ''),
    column('Ports', 'Ports of the endpoints; long lists are truncated.', ({ ports }) =>
      firstOf((ports ?? []).map(({ port, name }) => String(port ?? name ?? '*'))),
    ),
    column('Endpoints', 'Addresses of the endpoints; long lists are truncated.', ({ endpoints }) =>
      firstOf((endpoints ?? []).flatMap(({ addresses }) => addresses ?? [])),
    ),
    ageColumn,
  ],
});

/** Only v1beta1 has this field; v1 has nodeName and zone. */
function dropTopology({ endpoints }: EndpointSlice): void {
  for (const endpoint of endpoints ?? []) delete endpoint.deprecatedTopology;
}

const TYPES = ['FQDN', 'IPv4', 'IPv6'] as const;
const LIMITS = { endpoints: 1000, addresses: 100, ports: 20_000, hints: 8, topology: 16 } as const;

function validateSlice({ addressType = '', ports }: EndpointSlice): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (addressType === '') errors.push(fieldRequired('addressType', ''));
  else if (!TYPES.some((known) => known === addressType))
    errors.push(fieldNotSupported('addressType', addressType, TYPES));
  if ((ports ?? []).length > LIMITS.ports)
    return [...errors, fieldTooMany('ports', (ports ?? []).length, LIMITS.ports)];
  const names = new Set<string>();
  for (const [i, port] of (ports ?? []).entries()) {
    const field = `ports[${i}]`;
    const { name = '', appProtocol } = port;
    if (name !== '') errors.push(...dns1123Label(name).map((text) => fieldInvalid(`${field}.name`, name, text)));
    if (names.has(name)) errors.push(fieldDuplicate(`${field}.name`, name));
    names.add(name);
    if (!PROTOCOLS.includes(port.protocol ?? ''))
      errors.push(fieldNotSupported(`${field}.protocol`, port.protocol, PROTOCOLS));
    for (const text of appProtocol === undefined ? [] : qualifiedName(appProtocol))
      errors.push(fieldInvalid(`${field}.appProtocol`, appProtocol, text));
  }
  return errors;
}

function validateEndpoints({ endpoints, addressType }: EndpointSlice): readonly FieldError[] {
  const all = endpoints ?? [];
  if (all.length > LIMITS.endpoints) return [fieldTooMany('endpoints', all.length, LIMITS.endpoints)];
  return all.flatMap((endpoint, i) => [...validateEndpoint(endpoint, addressType, `endpoints[${i}]`)]);
}

function validateEndpoint(endpoint: Endpoint, type: string | undefined, field: string): readonly FieldError[] {
  const { nodeName, hostname, hints, deprecatedTopology = {} } = endpoint;
  const addresses = endpoint.addresses ?? [];
  const errors: FieldError[] = [];
  if (addresses.length === 0) errors.push(fieldRequired(`${field}.addresses`, 'must contain at least 1 address'));
  else if (addresses.length > LIMITS.addresses)
    errors.push(fieldTooMany(`${field}.addresses`, addresses.length, LIMITS.addresses));
  for (const [i, address] of addresses.entries())
    errors.push(...validateAddress(address, type, `${field}.addresses`, i));
  if (nodeName !== undefined)
    errors.push(...dns1123Subdomain(nodeName).map((text) => fieldInvalid(`${field}.nodeName`, nodeName, text)));
  const labels = Object.keys(deprecatedTopology).length;
  if (labels > LIMITS.topology) errors.push(fieldTooMany(`${field}.deprecatedTopology`, labels, LIMITS.topology));
  errors.push(...validateLabels(deprecatedTopology, `${field}.deprecatedTopology`));
  if (hostname !== undefined)
    errors.push(...dns1123Label(hostname).map((text) => fieldInvalid(`${field}.hostname`, hostname, text)));
  if (hints !== undefined) errors.push(...validateHints(hints, `${field}.hints`));
  return errors;
}

function validateAddress(address: string, type: string | undefined, list: string, i: number): readonly FieldError[] {
  const field = `${list}[${i}]`;
  if (type === 'FQDN') return fullName(address, field);
  if (type !== 'IPv4' && type !== 'IPv6') return [];
  const errors = type === 'IPv4' ? legacyIp(field, address) : canonicalIp(field, address);
  if (errors.length > 0) return errors;
  return [
    ...(familyOf(address) === type ? [] : [fieldInvalid(list, address, `must be an ${type} address`)]),
    ...endpointIp(field, address),
  ];
}

/** A name with at least two labels; it may end in a dot. Source: IsFullyQualifiedDomainName. */
function fullName(value: string, field: string): readonly FieldError[] {
  if (value === '') return [fieldRequired(field, '')];
  const name = value.replace(/\.$/, '');
  const faults = dns1123Subdomain(name);
  if (faults.length > 0) return [fieldInvalid(field, name, faults.join(','))];
  const labels = name.split('.');
  if (labels.length < 2)
    return [fieldInvalid(field, name, 'should be a domain with at least two segments separated by dots')];
  const bad = labels.find((label) => dns1123Label(label).length > 0);
  return bad === undefined ? [] : [fieldInvalid(field, bad, dns1123Label(bad).join(','))];
}

function validateHints(hints: EndpointHints, field: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const validators = { forZones: labelValue, forNodes: dns1123Subdomain } as const;
  for (const part of ['forZones', 'forNodes'] as const) {
    const names = (hints[part] ?? []).map(({ name = '' }) => name);
    if (names.length > LIMITS.hints) return [...errors, fieldTooMany(`${field}.${part}`, names.length, LIMITS.hints)];
    for (const [i, name] of names.entries()) {
      const at = `${field}.${part}[${i}].name`;
      if (names.indexOf(name) < i) errors.push(fieldDuplicate(at, name));
      errors.push(...validators[part](name).map((text) => fieldInvalid(at, name, text)));
    }
  }
  return errors;
}

const CONTROLLERS = ['endpointslice-controller.k8s.io', 'endpointslicemirroring-controller.k8s.io'];

function sliceWarnings(slice: EndpointSlice, old: EndpointSlice | undefined): readonly string[] {
  const warnings =
    old === undefined && slice.addressType === 'FQDN' ? ['spec.addressType: FQDN endpoints are deprecated'] : [];
  if (CONTROLLERS.includes(slice.metadata.labels?.['endpointslice.kubernetes.io/managed-by'] ?? '')) return warnings;
  const addresses = (slice.endpoints ?? []).flatMap((endpoint, i) =>
    (endpoint.addresses ?? []).flatMap((address, at) => [...ipWarnings(`endpoints[${i}].addresses[${at}]`, address)]),
  );
  return [...warnings, ...addresses];
}

const SHOWN = 3;

function firstOf(all: readonly string[]): string {
  const text = all.slice(0, SHOWN).join(',');
  return all.length > SHOWN ? `${text} + ${all.length - SHOWN} more...` : text || '<unset>';
}
