import { type FieldError, fieldInvalid, fieldRequired } from '../../errors.ts';
import { dns1123Label, dns1123Subdomain, qualifiedName } from '../../scheme/names.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { endpointIp, ipWarnings, legacyIp } from '../meta/ip-rules.ts';
import { portNumber, protocol } from '../meta/ports.ts';
import { same } from '../meta/rules.ts';
import { type EndpointAddress, type EndpointPort, type Endpoints, endpoints } from './endpoints.ts';

/** Endpoints. Source: Kubernetes core/v1, registry/core/endpoint. */
export const endpointsKind = defineKind(endpoints, {
  plural: 'endpoints',
  shortNames: ['ep'],
  scope: 'Namespaced',
  metadataChecks: { onUpdate: ['create', 'update'] },
  undelete: { wave: 'services', isRoutine: () => true },
  defaults: ({ subsets }) => {
    for (const { ports } of subsets ?? []) for (const port of ports ?? []) port.protocol ||= 'TCP';
  },
  validate: validateEndpoints,
  // Values that an earlier version accepted may stay unchanged.
  validateUpdate: (next, old) => (same(next.subsets, old.subsets) ? [] : validateEndpoints(next)),
  warnings: endpointsWarnings,
  strategy: { allowCreateOnUpdate: true },
  definition: {
    storagePath: 'services/endpoints',
    deprecationWarning: 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
  },
  columns: [
    nameColumn,
    column('Endpoints', 'Ready addresses with their ports; long lists are truncated.', endpointsText),
    ageColumn,
  ],
});

function validateEndpoints({ subsets = [] }: Endpoints): readonly FieldError[] {
  return subsets.flatMap(({ addresses = [], notReadyAddresses = [], ports = [] }, i) => {
    const field = `subsets[${i}]`;
    const isEmpty = addresses.length + notReadyAddresses.length === 0;
    return [
      ...(isEmpty ? [fieldRequired(field, 'must specify `addresses` or `notReadyAddresses`')] : []),
      ...addresses.flatMap((address, at) => [...validateAddress(address, `${field}.addresses[${at}]`)]),
      ...notReadyAddresses.flatMap((address, at) => [...validateAddress(address, `${field}.notReadyAddresses[${at}]`)]),
      ...ports.flatMap((port, at) => [...validatePort(port, `${field}.ports[${at}]`, ports.length > 1)]),
    ];
  });
}

function validateAddress({ ip = '', hostname = '', nodeName }: EndpointAddress, field: string): readonly FieldError[] {
  const faults = (part: string, value: string, texts: readonly string[]): readonly FieldError[] =>
    texts.map((text) => fieldInvalid(`${field}.${part}`, value, text));
  return [
    ...legacyIp(`${field}.ip`, ip),
    ...(hostname === '' ? [] : faults('hostname', hostname, dns1123Label(hostname))),
    ...(nodeName === undefined ? [] : faults('nodeName', nodeName, dns1123Subdomain(nodeName))),
    ...endpointIp(`${field}.ip`, ip),
  ];
}

function validatePort(port: EndpointPort, field: string, isNameRequired: boolean): readonly FieldError[] {
  const { name = '', appProtocol } = port;
  return [
    ...(name === '' && isNameRequired ? [fieldRequired(`${field}.name`, '')] : []),
    ...(name === '' ? [] : dns1123Label(name).map((text) => fieldInvalid(`${field}.name`, name, text))),
    ...portNumber(port.port, `${field}.port`),
    ...protocol(port.protocol, `${field}.protocol`),
    ...(appProtocol === undefined ? [] : qualifiedName(appProtocol)).map((text) =>
      fieldInvalid(`${field}.appProtocol`, appProtocol, text),
    ),
  ];
}

/** The Kubernetes controller writes addresses in their canonical form. */
function endpointsWarnings({ metadata, subsets = [] }: Endpoints): readonly string[] {
  if (metadata.labels?.['endpoints.kubernetes.io/managed-by'] === 'endpoint-controller') return [];
  return subsets.flatMap((subset, i) =>
    (['addresses', 'notReadyAddresses'] as const).flatMap((part) =>
      (subset[part] ?? []).flatMap(({ ip = '' }, at) => [...ipWarnings(`subsets[${i}].${part}[${at}].ip`, ip)]),
    ),
  );
}

const SHOWN = 3;

function endpointsText({ subsets = [] }: Endpoints): string {
  if (subsets.length === 0) return '<none>';
  const all = subsets.flatMap(({ addresses = [], ports = [] }) =>
    ports.length === 0
      ? addresses.map(({ ip = '' }) => ip)
      : ports.flatMap(({ port = 0 }) => addresses.map(({ ip = '' }) => `${ip.includes(':') ? `[${ip}]` : ip}:${port}`)),
  );
  const text = all.slice(0, SHOWN).join(',');
  return all.length > SHOWN ? `${text} + ${all.length - SHOWN} more...` : text;
}
