import { ApiError } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { objectKey, type Stored } from '../store/keys.ts';
import type { ObjectStore, StoreCall, WriteResult } from '../store/object-store.ts';
import { serverTimeout } from '../store/store-failure.ts';
import type { CachePool } from './cache-pool.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import { metaOf } from './object-meta.ts';

/** The state of a namespace that a create relies on: the write only succeeds while the namespace is still in it. */
export interface NamespacePrecondition {
  readonly namespace: string;
  readonly resourceVersion: number;
  /**
   * Returns the precondition for the present state, after the namespace has changed. Errors: ApiError when nothing may
   * be created in it any more.
   */
  refresh(): Promise<NamespacePrecondition>;
}

/**
 * The precondition that `namespace` is unchanged. `check` throws if the namespace's state forbids creating objects;
 * `live` reads the namespace from the store.
 */
export function namespacePrecondition(
  namespace: KubeObject,
  options: { readonly check: (namespace: KubeObject) => void; readonly live: () => Promise<KubeObject> },
): NamespacePrecondition {
  options.check(namespace);
  const { name = '', resourceVersion } = metaOf(namespace);
  return {
    namespace: name,
    resourceVersion: Number(resourceVersion),
    refresh: async () => namespacePrecondition(await options.live(), options),
  };
}

const NAMESPACES: Stored = { storagePath: 'namespaces', scope: 'Cluster' };
const NAMESPACE_RESOURCE = { group: '', plural: 'namespaces' };

/**
 * Writes a key that must not exist, in one transaction with the precondition when there is one. However old this
 * server's view of the namespace is, nothing is created in a namespace that is being deleted, so nothing can be left
 * behind in one that is gone. Errors: ApiError.
 */
export async function createInNamespace(
  stores: Pick<CachePool, 'storeOf'>,
  object: {
    readonly key: string;
    readonly value: Buffer;
    readonly ttlSeconds: number;
    readonly precondition: NamespacePrecondition | undefined;
  },
  call: StoreCall,
): Promise<WriteResult> {
  const { key, value, ttlSeconds } = object;
  let { precondition } = object;
  const store = stores.storeOf({ group: call.resource.group, plural: call.resource.resource });
  if (precondition !== undefined && store !== stores.storeOf(NAMESPACE_RESOURCE))
    return createApart(store, { key, value, ttlSeconds, precondition }, call);
  for (let attempt = 1; ; attempt++) {
    const unchanged = precondition && {
      key: objectKey(store.prefix, NAMESPACES, '', precondition.namespace),
      revision: precondition.resourceVersion,
    };
    const result = await store.create(key, value, ttlSeconds, call, unchanged);
    // The transaction failed although the key is free: the namespace has changed.
    const hasChanged = precondition !== undefined && !result.done && result.current === undefined;
    if (precondition === undefined || !hasChanged) return result;
    if (attempt === REGISTRY_LIMITS.updateAttempts) throw serverTimeout({ verb: 'create', resource: call.resource });
    precondition = await precondition.refresh();
  }
}

/**
 * No transaction spans two stores, so the namespace is read after the write. If it is still active then, its deletion
 * begins later and finds the object. If it is not, the object is removed again. If it cannot be read, the write stands,
 * as every write does on kube-apiserver.
 */
async function createApart(
  store: ObjectStore,
  object: {
    readonly key: string;
    readonly value: Buffer;
    readonly ttlSeconds: number;
    readonly precondition: NamespacePrecondition;
  },
  call: StoreCall,
): Promise<WriteResult> {
  const { key, value, ttlSeconds, precondition } = object;
  const result = await store.create(key, value, ttlSeconds, call);
  if (!result.done) return result;
  try {
    await precondition.refresh();
  } catch (error) {
    if (!(error instanceof ApiError && (error.code === 403 || error.code === 404))) return result;
    // A controller may have changed the object already.
    let revision: number | undefined = result.revision;
    for (let attempt = 0; revision !== undefined && attempt < REGISTRY_LIMITS.updateAttempts; attempt++) {
      const removal: WriteResult = await store.delete(key, revision, { resource: call.resource });
      revision = removal.done ? undefined : removal.current?.revision;
    }
    throw error;
  }
  return result;
}
