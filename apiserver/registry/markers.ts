import type { ResourceQuota } from '../api/core/resource-quota.ts';
import { withoutStatus } from '../cache/depend-on.ts';
import type { StoredResource } from '../dependency.ts';
import { sameJson } from '../patch/json-patch.ts';
import type { Json, KubeObject } from '../scheme/json.ts';

/**
 * A marker is an empty key that is written together with each change of certain objects, except those of their status.
 * One compare of its revision thus shows that none of them was created, changed or deleted since a cache read them.
 */

/** What the objects with one marker have in common. Those of `cluster` change rarely, and share a single marker. */
const SHARED: ReadonlyMap<string, 'cluster' | 'namespace' | 'name'> = new Map([
  ['customresourcedefinitions', 'name'],
  ['namespaces', 'name'],
  ['limitranges', 'namespace'],
  ['resourcequotas', 'namespace'],
  ['ingressclasses', 'cluster'],
  ['mutatingadmissionpolicies', 'cluster'],
  ['mutatingadmissionpolicybindings', 'cluster'],
  ['mutatingwebhookconfigurations', 'cluster'],
  ['priorityclasses', 'cluster'],
  ['runtimeclasses', 'cluster'],
  ['servicecidrs', 'cluster'],
  ['storageclasses', 'cluster'],
  ['validatingadmissionpolicies', 'cluster'],
  ['validatingadmissionpolicybindings', 'cluster'],
  ['validatingwebhookconfigurations', 'cluster'],
]);

/** Names are hashed to this many markers, which therefore never need to be deleted. A collision costs a transaction. */
const BUCKETS = 256;

export interface MarkedPlace {
  readonly resource: Pick<StoredResource, 'plural' | 'builtIn'>;
  readonly namespace: string;
  readonly name: string;
}

/** Returns the key of the marker for a place, if its resource has markers. `prefix` is that of the store. */
export function markerOf(prefix: string, { resource, namespace, name }: MarkedPlace): string | undefined {
  const shared = resource.builtIn ? SHARED.get(resource.plural) : undefined;
  if (shared === undefined) return undefined;
  if (shared === 'cluster') return `${prefix}.changed/cluster`;
  return `${prefix}.changed/${resource.plural}/${bucketOf(shared === 'name' ? name : namespace)}`;
}

/** Returns the marker that a write must set, if any. `old` is absent for a creation, and `next` for a removal. */
export function markerToSet(
  prefix: string,
  place: MarkedPlace,
  { old, next }: { readonly old?: KubeObject | undefined; readonly next?: KubeObject | undefined },
): string | undefined {
  const marker = markerOf(prefix, place);
  if (marker === undefined) return undefined;
  const { plural } = place.resource;
  // No write depends on the absence of a namespace or CRD.
  if (old === undefined) return SHARED.get(plural) === 'name' ? undefined : marker;
  const factsOf = (object: KubeObject): Json => [
    plural === 'resourcequotas' ? ((object as ResourceQuota).status.hard ?? {}) : null,
    withoutStatus(object),
  ];
  return next !== undefined && sameJson(factsOf(old), factsOf(next)) ? undefined : marker;
}

/** Returns the key at which servers request turns at the quotas of a namespace (`quota-turns.ts`). */
export const turnKeyOf = (prefix: string, namespace: string): string =>
  `${prefix}.changed/turns/${bucketOf(namespace)}`;

/** All servers of a store must agree on this function. */
function bucketOf(name: string): number {
  let hash = 0;
  for (let i = 0; i < name.length; i++) hash = (hash * 31 + name.charCodeAt(i)) % 65_521;
  return hash % BUCKETS;
}
