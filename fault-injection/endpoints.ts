import { builtInResources } from '../apiserver/api/built-ins.ts';
import { methodNotAllowed } from '../apiserver/errors.ts';
import type { ResourceDefinition } from '../apiserver/registry/definition.ts';
import { featuresOf } from '../apiserver/scheme/features.ts';
import { isArray, isObject, type Json, textAt } from '../apiserver/scheme/json.ts';
import { NEWEST_RELEASE } from '../apiserver/scheme/releases.ts';
import { prefixEnd, utf8Text } from '../base/bytes.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST } from '../proto/gen/etcd.ts';
import { ETCD_VERBS, KUBERNETES_VERBS } from './catalogue.ts';
import { INJECT_LIMITS } from './limits.ts';
import type { Match, RecordedRequest } from './types.d.ts';

/** Something that a cluster serves: a resource, a subresource, the paths without a resource, or the etcd API. */
export interface Endpoint {
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly verbs: readonly string[];
  readonly isNamespaced: boolean;
  /** Requests to `other`, such as reviews and `exec`, store nothing. */
  readonly by: 'store' | 'aggregated-server' | 'other' | 'etcd';
  /** The names that kubectl accepts for the resource, but a fault does not. */
  readonly aliases: readonly string[];
}

const UNNAMED = { group: '', resource: '', subresource: '', isNamespaced: false, aliases: [] };

const neverCalled = (): Promise<never> => Promise.reject(methodNotAllowed());

/** The endpoints that every cluster has, in any Kubernetes release. */
export const BUILT_IN_ENDPOINTS: readonly Endpoint[] = [
  { ...UNNAMED, by: 'etcd', verbs: ETCD_VERBS },
  { ...UNNAMED, by: 'other', verbs: ['get'] },
  ...builtInResources({
    createToken: neverCalled,
    reviewSelf: neverCalled,
    reviewToken: neverCalled,
    reviewLocalAccess: neverCalled,
    reviewSelfAccess: neverCalled,
    reviewSelfRules: neverCalled,
    reviewSubjectAccess: neverCalled,
  }).flatMap((kind) => ofDefinition(kind.variantFor?.(featuresOf(NEWEST_RELEASE)) ?? kind)),
];

function ofDefinition(definition: ResourceDefinition): readonly Endpoint[] {
  const { group, plural: resource, singular, shortNames, scope, stored } = definition;
  // A request for a Namespace has that name as its namespace too.
  const isNamespaced = scope === 'Namespaced' || resource === 'namespaces';
  const shared = { group, resource, isNamespaced, aliases: [singular, ...shortNames] };
  return [
    { ...shared, subresource: '', verbs: definition.verbs, by: stored ? 'store' : 'other' },
    ...definition.subresources.map(({ name, verbs, type }): Endpoint => {
      const by = type === 'connect' || name === 'token' ? 'other' : 'store';
      return { ...shared, subresource: name, verbs, by };
    }),
  ];
}

/** Returns the endpoint that a successful request has used. */
export function endpointOf({ group, resource, subresource, namespace }: RecordedRequest): Endpoint {
  const verbs = subresource === '' ? KUBERNETES_VERBS : PART_VERBS;
  return { group, resource, subresource, verbs, isNamespaced: namespace !== '', by: 'store', aliases: [] };
}

const PART_VERBS = ['get', 'update', 'patch'];

/**
 * Returns the endpoints that CRDs and APIServices add. An aggregated API counts as serving whatever `match` names.
 * Errors: those of the store, and an Error if the objects are encrypted, too many or under another prefix.
 */
export async function readAddedEndpoints(kv: KvClient, match: Match): Promise<readonly Endpoint[]> {
  const [definitions, services, namespaces] = await Promise.all([
    readObjects(kv, '/registry/apiextensions.k8s.io/customresourcedefinitions/'),
    readObjects(kv, '/registry/apiregistration.k8s.io/apiservices/'),
    readObjects(kv, '/registry/namespaces/default'),
  ]);
  if (namespaces.length === 0) throw new Error('the objects are stored under another prefix');
  const custom = definitions.flatMap(ofCustomDefinition);
  const { resource = 'any', subresource = '' } = match;
  const isAlias = [...BUILT_IN_ENDPOINTS, ...custom].some(({ aliases }) => aliases.includes(resource));
  const aggregated = services
    .filter((one) => textAt(one, 'spec', 'service', 'name') !== '')
    .map((one) => textAt(one, 'spec', 'group'))
    .filter((group) => !isAlias || group === match.group);
  const any = { resource, subresource, verbs: KUBERNETES_VERBS, isNamespaced: true, aliases: [] };
  return [...custom, ...aggregated.map((group): Endpoint => ({ ...any, group, by: 'aggregated-server' }))];
}

async function readObjects(kv: KvClient, key: string): Promise<readonly Json[]> {
  const range = { key, rangeEnd: prefixEnd(key), serializable: true, limit: INJECT_LIMITS.maxDefinitions };
  const { kvs, more } = await kv.range({ ...EMPTY_RANGE_REQUEST, ...range }, { timeoutMs: INJECT_LIMITS.statusMs });
  if (more) throw new Error(`${key} has too many objects`);
  return kvs.map((row) => JSON.parse(utf8Text(decodeKeyValue(row).value)) as Json);
}

function ofCustomDefinition(definition: Json): readonly Endpoint[] {
  const spec = fieldOf(definition, 'spec');
  const names = fieldOf(spec, 'names');
  const shared = {
    group: textAt(spec, 'group'),
    resource: textAt(names, 'plural'),
    isNamespaced: textAt(spec, 'scope') === 'Namespaced',
    by: 'store',
    aliases: [textAt(names, 'singular'), ...itemsOf(names, 'shortNames').map(String)],
  } as const;
  const subresources = itemsOf(spec, 'versions').flatMap((one) => Object.keys(fieldOf(one, 'subresources') ?? {}));
  return [
    { ...shared, subresource: '', verbs: KUBERNETES_VERBS },
    ...subresources.map((subresource) => ({ ...shared, subresource, verbs: PART_VERBS })),
  ];
}

const fieldOf = (value: Json, field: string): Json => (isObject(value) ? value[field] : undefined) ?? null;

function itemsOf(value: Json, field: string): readonly Json[] {
  const list = fieldOf(value, field);
  return isArray(list) ? list : [];
}
