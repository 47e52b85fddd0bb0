import type { KubeObject } from '../scheme/json.ts';
import { objectKey, type Stored } from '../store/keys.ts';
import type { ObjectStore, StoreCall, WriteResult } from '../store/object-store.ts';
import { serverTimeout } from '../store/store-failure.ts';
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

/**
 * Writes a key that must not exist, in one transaction with the precondition when there is one. However old this
 * server's view of the namespace is, nothing is created in a namespace that is being deleted, so nothing can be left
 * behind in one that is gone. Errors: ApiError.
 */
export async function createInNamespace(
  store: ObjectStore,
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
