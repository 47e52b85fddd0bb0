import { forEachBounded } from '../../apiserver/controller-api/calls.ts';
import { ApiError } from '../../apiserver/errors.ts';
import { markerToSet } from '../../apiserver/registry/markers.ts';
import { copyObject, groupResource, metaOf } from '../../apiserver/registry/object-meta.ts';
import { decodeUnconverted } from '../../apiserver/registry/stored-form.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { isAt } from '../../apiserver/store/compares.ts';
import type { ConditionalPut, ObjectStore } from '../../apiserver/store/object-store.ts';
import { encodeStored } from '../../apiserver/store/served-bytes.ts';
import { isStoreFull } from '../../apiserver/store/store-failure.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { PAST_LIMITS } from '../limits.ts';
import type { Located, PastObjects } from '../objects.ts';
import { type Item, isTerminating, isUnfinished, settle, UNFINISHED } from '../undelete/item.ts';
import { ChargedQuotas } from './quotas.ts';

/** The Job controller removes this finalizer from a Pod without an owner. */
const JOB_TRACKING = 'batch.kubernetes.io/job-tracking';

/** One write: an object as it was, an object without its owners, or the change from the latter to the former. */
export interface Write {
  readonly type: 'whole' | 'unfinished' | 'finish';
  readonly item: Item;
}

export interface BatchParts {
  readonly store: ObjectStore;
  readonly objects: PastObjects;
  readonly clock: Clock;
}

/**
 * Applies writes in one transaction, and updates their items. No existing object is replaced, no quota is exceeded,
 * and nothing enters a namespace or CRD that is being deleted. Errors: ApiError, after which the transaction may have been applied.
 */
export async function writeBatch(parts: BatchParts, all: readonly Write[]): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      if (await tryBatch(parts, all, attempt > 1)) return;
    } catch (error) {
      const isTransient = error instanceof ApiError && error.code >= 500 && !isStoreFull(error);
      if (!isTransient || attempt >= PAST_LIMITS.writeAttempts) throw error;
      await sleep(parts.clock, PAST_LIMITS.settleMs);
    }
    if (attempt >= PAST_LIMITS.writeAttempts) throw new ApiError(409, 'Conflict', 'the objects keep changing');
    // The more objects a transaction changes, the more likely it is that a kubelet has just changed one.
    const finishes = all.filter(({ type }) => type === 'finish');
    if (attempt === PAST_LIMITS.writeAttempts / 4 && finishes.length > 0 && all.length > 1) {
      await writeBatch(
        parts,
        all.filter(({ type }) => type !== 'finish'),
      );
      for (const write of finishes) await writeBatch(parts, [write]);
      return;
    }
  }
}

async function tryBatch(parts: BatchParts, all: readonly Write[], isRetry: boolean): Promise<boolean> {
  const puts = new Map<Write, ConditionalPut>();
  const pending = all.filter(({ type, item }) => item.todo === (type === 'finish' ? 'finish' : 'create'));
  await forEachBounded(pending, PAST_LIMITS.reads, async (write) => {
    const { type, item } = write;
    const current = type === 'finish' || isRetry ? await currentOf(parts, item) : undefined;
    const object = type === 'finish' ? finished(item, current) : created(write, current?.object);
    if (object === undefined) return;
    const resource = groupResource(item.definition);
    puts.set(write, { key: item.key, value: encodeStored(object), expected: current?.revision ?? 0, resource });
  });
  const writes = pending.filter((write) => puts.has(write));
  if (writes.length === 0) return true;
  const quotas = new ChargedQuotas(parts.store);
  for (const { type, item } of writes)
    if (type !== 'finish' && item.charge !== undefined) await quotas.add(item.namespace, item.charge);
  const own = writes.flatMap((write) => puts.get(write) ?? []);
  const charges = quotas.puts.filter(({ key }) => !own.some((put) => put.key === key));
  const markers = new Set(writes.flatMap(({ item }) => markerFor(parts.store, item) ?? []));
  const additions = {
    compares: [...(await guardsOf(parts, writes))].map(([key, revision]) => isAt(key, revision)),
    puts: [...markers].map((key) => ({ ...EMPTY_PUT_REQUEST, key })),
  };
  if (!(await parts.store.putAll([...own, ...charges], additions))) return false;
  for (const { type, item } of writes) item.todo = type === 'unfinished' ? 'finish' : 'nothing';
  return true;
}

/** Returns the marker that the creation of an object sets. */
export const markerFor = ({ prefix }: ObjectStore, { definition, namespace, name }: Item): string | undefined =>
  markerToSet(prefix, { resource: definition, namespace, name }, {});

interface Current {
  readonly object: KubeObject;
  readonly unknown: readonly string[];
  readonly revision: number;
}

async function currentOf({ store }: BatchParts, { definition, key }: Located): Promise<Current | undefined> {
  const { value } = await store.get(key, { resource: groupResource(definition) });
  return value && { ...decodeUnconverted(definition, value.value), revision: value.revision };
}

/** Returns the object to create, or undefined if its name is taken. */
function created({ type, item }: Write, current: KubeObject | undefined): KubeObject | undefined {
  if (current !== undefined) {
    // The same UID means that an unconfirmed attempt, or another undelete, has written it.
    if (current.metadata?.uid !== item.uid) settle(item, 'conflict', 'another object has this name now');
    else item.todo = isUnfinished(current) ? 'finish' : 'nothing';
    return undefined;
  }
  const object = copyObject(item.object);
  const metadata = metaOf(object);
  if (type === 'whole') return withoutMark(object);
  metadata.annotations = { ...metadata.annotations, [UNFINISHED]: 'true' };
  delete metadata.ownerReferences;
  if (metadata.finalizers?.includes(JOB_TRACKING))
    metadata.finalizers = metadata.finalizers.filter((name) => name !== JOB_TRACKING);
  return object;
}

/** Returns the current object with its owners, or undefined if there is nothing to change. */
function finished(item: Item, current: Current | undefined): KubeObject | undefined {
  if (current?.object.metadata?.uid !== item.uid || isTerminating(current.object))
    settle(item, 'failed', 'it was deleted again during the undelete');
  else if (current.unknown.length > 0) settle(item, 'failed', 'it now has fields that this server does not know');
  else if (!isUnfinished(current.object)) item.todo = 'nothing';
  if (current === undefined || item.todo === 'nothing') return undefined;
  const metadata = metaOf(current.object);
  const others = (metadata.ownerReferences ?? []).filter(({ uid }) => !item.owners.some((owner) => owner.uid === uid));
  const isAdopted = others.some(({ controller }) => controller === true);
  const owners = [...item.owners.filter(({ controller }) => !(isAdopted && controller === true)), ...others];
  if (owners.length > 0) metadata.ownerReferences = owners;
  const old = metaOf(item.object).finalizers ?? [];
  if (old.includes(JOB_TRACKING)) metadata.finalizers = [...new Set([...old, ...(metadata.finalizers ?? [])])];
  return withoutMark(current.object);
}

function withoutMark(object: KubeObject): KubeObject {
  if (!isUnfinished(object)) return object;
  const metadata = metaOf(object);
  const { [UNFINISHED]: _, ...annotations } = metadata.annotations ?? {};
  if (Object.keys(annotations).length > 0) metadata.annotations = annotations;
  else delete metadata.annotations;
  return object;
}

/** Returns the present revisions of the Namespaces and CRDs of new objects. Errors: ApiError 409. */
async function guardsOf(parts: BatchParts, writes: readonly Write[]): Promise<ReadonlyMap<string, number>> {
  const guards = new Map<string, number>();
  const written = new Set(writes.map(({ item }) => item.key));
  for (const container of writes.flatMap(({ type, item }) =>
    type === 'finish' ? [] : parts.objects.containersOf(item),
  )) {
    if (written.has(container.key) || guards.has(container.key)) continue;
    const current = await currentOf(parts, container);
    if (current === undefined || isTerminating(current.object))
      throw new ApiError(409, 'Conflict', `${container.definition.kind} "${container.name}" was deleted meanwhile`);
    guards.set(container.key, current.revision);
  }
  return guards;
}
