import type { ResourceDefinition } from '../registry/definition.ts';
import { copyJson } from '../scheme/defaults.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { LabelSelector } from '../scheme/meta-v1.ts';
import { objectMeta } from '../scheme/meta-v1.ts';
import type { Schema } from '../scheme/schema.ts';
import { kind, list, map, message, shape, text } from '../scheme/shapes.ts';
import { cronJobs } from './batch/cron-job.ts';
import { objectReference } from './core/references.ts';
import { endpointConditions, endpointHints, endpointPort } from './discovery/endpoint-slice.ts';
import { endpointSlices } from './discovery/endpoint-slice-kind.ts';
import { same } from './meta/rules.ts';
import { type PodDisruptionBudget, podDisruptionBudgets } from './policy/pod-disruption-budget.ts';

/**
 * Versions that Kubernetes no longer serves, for clients and controllers of Kubernetes 1.20: views of the v1 objects.
 * `--runtime-config` enables them. Source: Kubernetes staging/src/k8s.io/api/<group>/v1beta1.
 */

/** `now` as v1beta1. `since`: the release that deprecated it; 1.25 was the first one without it. */
function v1beta1Of(
  now: ResourceDefinition,
  since: string,
  changes: Partial<ResourceDefinition> = {},
): ResourceDefinition {
  const { group, kind: name } = now;
  const warning = `${group}/v1beta1 ${name} is deprecated in v${since}+, unavailable in v1.25+; use ${group}/v1 ${name}`;
  return { ...asV1beta1(now), ...changes, deprecationWarning: warning };
}

/** Returns a view of a v1 kind that differs only in its version. */
export function asV1beta1(now: ResourceDefinition): ResourceDefinition {
  const version = 'v1beta1';
  const schema: Schema = {
    ...now.schema,
    name: (now.schema.name ?? '').replace('.v1.', `.${version}.`),
    groupVersionKinds: [{ group: now.group, version, kind: now.kind }],
  };
  return { ...now, version, schema };
}

const NO_PODS_LABEL = 'pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match';
const onLabel = (operator: string): LabelSelector => ({ matchExpressions: [{ key: NO_PODS_LABEL, operator }] });

/**
 * An empty selector matches no Pods in v1beta1 and all Pods in v1. A label that no Pod has encodes the other meaning.
 */
function convertBudget(object: KubeObject, version: string): KubeObject {
  const { spec } = object as PodDisruptionBudget;
  if (spec.selector === undefined) return object;
  const nothing = onLabel('Exists');
  const everything = onLabel('DoesNotExist');
  const [empty, marked] = version === 'v1' ? [nothing, everything] : [everything, nothing];
  if (same(spec.selector, {})) spec.selector = empty;
  else if (same(spec.selector, marked)) spec.selector = {};
  return object;
}

const endpoint = shape('io.k8s.api.discovery.v1beta1.Endpoint', 'A single backend of a Service, usually a Pod.', {
  addresses: list(
    1,
    'string',
    "Addresses of the endpoint, from 1 to 100, of the slice's `addressType`. Consumers usually use only the first.",
    { required: true, listType: 'set' },
  ),
  conditions: message(2, endpointConditions, 'Whether the endpoint is ready, serving or terminating.'),
  hostname: text(3, 'Hostname of the endpoint, used in DNS records. Must be a DNS label.', { optional: true }),
  targetRef: message(4, objectReference, 'Object that provides the endpoint, usually a Pod.', { optional: true }),
  topology: map(5, 'string', 'Topology of the endpoint, as labels such as `topology.kubernetes.io/zone`.'),
  nodeName: text(6, 'Name of the node that hosts the endpoint.', { optional: true }),
  hints: message(
    7,
    endpointHints,
    'Hints for topology-aware routing that indicate which clients should use the endpoint.',
    { optional: true },
  ),
});

const endpointSlice = kind(
  'io.k8s.api.discovery.v1beta1.EndpointSlice',
  { group: 'discovery.k8s.io', version: 'v1beta1', kind: 'EndpointSlice' },
  'EndpointSlice lists a subset of the backends of a Service. A Service can have several slices.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    addressType: text(4, 'Type of all addresses in the slice: IPv4, IPv6 or the deprecated FQDN. Immutable.', {
      required: true,
      enum: ['FQDN', 'IPv4', 'IPv6'],
    }),
    endpoints: list(2, endpoint, 'Endpoints in the slice. At most 1000.', { written: true, listType: 'atomic' }),
    ports: list(3, endpointPort, 'Ports that each endpoint in the slice exposes.', {
      written: true,
      listType: 'atomic',
    }),
  },
);

const ZONE = 'topology.kubernetes.io/zone';
const HOSTNAME = 'kubernetes.io/hostname';

interface Places {
  topology?: Record<string, string> | undefined;
  deprecatedTopology?: Record<string, string> | undefined;
  zone?: string | undefined;
  nodeName?: string | undefined;
}

/** Zone and node have fields of their own in v1. Source: Kubernetes apis/discovery/v1beta1/conversion.go. */
function convertSlice(object: KubeObject, version: string): KubeObject {
  for (const place of (object['endpoints'] ?? []) as Places[]) {
    const { topology, deprecatedTopology, zone, nodeName } = place;
    delete place.topology;
    delete place.deprecatedTopology;
    if (version === 'v1') {
      const others: Record<string, string> = { ...topology };
      const ownZone = others[ZONE];
      delete others[ZONE];
      if (others[HOSTNAME] === nodeName) delete others[HOSTNAME];
      if (ownZone !== undefined) place.zone = ownZone;
      if (Object.keys(others).length > 0) place.deprecatedTopology = others;
      continue;
    }
    delete place.zone;
    const labels: Record<string, string> = {
      ...(nodeName === undefined ? {} : { [HOSTNAME]: nodeName }),
      ...deprecatedTopology,
    };
    if (zone !== undefined) labels[ZONE] = zone;
    if (Object.keys(labels).length > 0) place.topology = labels;
  }
  return object;
}

const sliceAsV1 = (object: KubeObject): KubeObject => convertSlice(copyJson(object), 'v1');

const { prepareForCreate: _, prepareForUpdate: __, ...sliceStrategy } = endpointSlices.strategy;

export const OLD_VERSIONS: readonly ResourceDefinition[] = [
  v1beta1Of(cronJobs, '1.21', { strategy: { ...cronJobs.strategy, dependents: 'Orphan' } }),
  v1beta1Of(podDisruptionBudgets, '1.21', { convert: convertBudget }),
  v1beta1Of(endpointSlices, '1.21', {
    schema: endpointSlice,
    convert: convertSlice,
    strategy: {
      ...sliceStrategy,
      validate: (object) => sliceStrategy.validate?.(sliceAsV1(object)) ?? [],
      validateUpdate: (next, old) => sliceStrategy.validateUpdate?.(sliceAsV1(next), sliceAsV1(old)) ?? [],
    },
  }),
];
