import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { Dependencies, type Dependency } from '../dependency.ts';
import type { KubeObject } from '../scheme/json.ts';
import { type Additions, NO_ADDITIONS } from '../store/compares.ts';
import type { ObjectStore, StoreCall, StoredValue, WriteResult } from '../store/object-store.ts';
import { serverTimeout } from '../store/store-failure.ts';
import type { Charge } from './charge.ts';
import { catchUp, checkCached, comparesOf, isOutdated, verifiedAfter, verify } from './dependencies.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import { markerToSet } from './markers.ts';
import { nameOf } from './object-meta.ts';
import { type RegistryParts, readStored, storeCallOf, type WriteTarget } from './write-target.ts';

/** One change of an object's key. */
export interface Commit {
  readonly key: string;
  /** The revision at which the key must still be; with 0, it must not exist. */
  readonly expected: number;
  /** Absent for a creation. */
  readonly old?: KubeObject;
  /** Absent for a removal. */
  readonly next?: { readonly object: KubeObject; readonly value: Buffer };
  readonly charge?: Charge | undefined;
}

/**
 * Stores a change in one transaction with the verification of what it depends on, with its charge to quotas, and with
 * its marker. A transaction that fails only because a cache was behind is sent again. Errors: `outdated`, ApiError.
 */
export async function commit(parts: RegistryParts, target: WriteTarget, change: Commit): Promise<WriteResult> {
  const { definition, namespace } = target;
  const { key, expected, old, next } = change;
  const store = parts.caches.storeOf(definition);
  const call = storeCallOf(target);
  const dependencies = dependenciesOf(target);
  const isHere = ({ resource }: Dependency): boolean => parts.caches.storeOf(resource) === store;
  const apart = dependencies.all.filter((one) => one.isContainer && !isHere(one));
  if (apart.length > 0 && old !== undefined) await verify(parts.caches, apart, call);
  let { charge } = change;
  if (charge !== undefined && parts.quotas.store !== store) {
    await parts.quotas.chargeApart(namespace, charge, call);
    charge = undefined;
  }

  const place = { resource: definition, namespace, name: nameOf(next?.object ?? old ?? {}) };
  const marker = markerToSet(store.prefix, place, { old, next: next?.object });
  const marks = marker === undefined ? [] : [{ ...EMPTY_PUT_REQUEST, key: marker }];
  const ttlSeconds = (next && definition.strategy.ttlSeconds?.(next.object)) ?? 0;
  let failures = 0;
  const send = async ({ compares, puts }: Additions, isShared = false): Promise<WriteResult> => {
    const verified = verifiedAfter(failures, dependencies);
    checkCached(verified);
    const own = comparesOf(store.prefix, verified.filter(isHere), failures + dependencies.repeats === 0);
    const additions = { compares: own.concat(compares), puts: marks.concat(puts) };
    const sent = { ...call, additions, isShared };
    const { hasWritten } = dependencies;
    dependencies.hasWritten = true;
    const result = await (next === undefined
      ? store.delete(key, expected, sent)
      : expected === 0
        ? store.create(key, next.value, ttlSeconds, sent)
        : store.update(key, next.value, expected, ttlSeconds, sent));
    dependencies.hasWritten = hasWritten || result.done;
    return result;
  };
  const isFinal = (result: WriteResult): boolean => result.done || (result.current?.revision ?? 0) !== expected;
  for (;;) {
    const result = await (charge === undefined
      ? send(NO_ADDITIONS)
      : parts.quotas.write(namespace, { charge, send, isFinal, signal: call.signal }));
    if (result?.done && apart.length > 0 && old === undefined)
      await keepIfContained(parts, { store, key, revision: result.revision, apart }, call);
    if (result !== undefined && isFinal(result)) return result;
    if (++failures === REGISTRY_LIMITS.updateAttempts || call.signal?.aborted)
      throw serverTimeout({ verb: old === undefined ? 'create' : 'update', resource: call.resource });
    await Promise.all([catchUp(dependencies.all), charge && parts.quotas.catchUp()]);
  }
}

/** Returns what the request of a write has read. A write of the server itself depends only on its CRD. */
function dependenciesOf({ definition, options }: WriteTarget): Dependencies {
  const dependencies = options.context?.dependencies ?? new Dependencies();
  if (definition.source !== undefined) dependencies.add(definition.source);
  return dependencies;
}

/** Verifies the dependencies of a request that is about to succeed without a transaction. Errors: as for `verify`. */
export const confirm = (parts: RegistryParts, target: WriteTarget): Promise<void> =>
  verify(parts.caches, verifiedAfter(0, dependenciesOf(target)), storeCallOf(target));

/** Like `confirm`, and reads the object. That takes one request to the store unless a cache is behind. */
export async function confirmAndRead(parts: RegistryParts, target: WriteTarget): Promise<StoredValue | undefined> {
  const { definition, namespace, name } = target;
  const store = parts.caches.storeOf(definition);
  const verified = verifiedAfter(0, dependenciesOf(target));
  if (verified.length === 0) return readStored(parts, target);
  checkCached(verified);
  const here = verified.filter(({ resource }) => parts.caches.storeOf(resource) === store);
  const key = parts.reads.keyOf(definition, namespace, name);
  const { holds, value } = await store.check(comparesOf(store.prefix, here), storeCallOf(target), key);
  if (!holds || here.length < verified.length) await confirm(parts, target);
  return value;
}

interface Created {
  readonly store: ObjectStore;
  readonly key: string;
  readonly revision: number;
  /** Its containers in other stores. */
  readonly apart: readonly Dependency[];
}

/**
 * No transaction spans two stores, so the containers are verified after the write. If they are unchanged, a deletion
 * begins later and finds the object. If not, the object is removed again. If they cannot be read, the write stands, as
 * every write does on kube-apiserver. Errors: `outdated`.
 */
async function keepIfContained({ caches }: RegistryParts, created: Created, { resource }: StoreCall): Promise<void> {
  const { store, key, apart } = created;
  try {
    await verify(caches, apart, { resource });
  } catch (error) {
    if (!isOutdated(error)) return;
    // A controller may have changed the object already.
    let revision: number | undefined = created.revision;
    for (let attempt = 0; revision !== undefined && attempt < REGISTRY_LIMITS.updateAttempts; attempt++) {
      const removal: WriteResult = await store.delete(key, revision, { resource });
      revision = removal.done ? undefined : removal.current?.revision;
    }
    throw error;
  }
}
