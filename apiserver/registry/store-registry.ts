import type { ManagedKind } from '../apply/managed-kind.ts';
import type { Detail, ResourceCache } from '../cache/types.ts';
import type { Dependencies } from '../dependency.ts';
import { notFound } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { resourcePrefix } from '../store/keys.ts';
import type { ObjectStore } from '../store/object-store.ts';
import { admitConnection } from './admit.ts';
import { confirm } from './commit.ts';
import { createObject } from './create.ts';
import { createSubresource, type Parent } from './create-subresource.ts';
import type { ResourceDefinition } from './definition.ts';
import { type Deleted, deleteObject } from './delete.ts';
import { deleteUnreadable } from './delete-unreadable.ts';
import { type RepeatedRequest, repeatIfOutdated } from './dependencies.ts';
import { groupResource } from './object-meta.ts';
import { ObjectReads } from './object-reads.ts';
import { QuotaWriter } from './quota-writer.ts';
import type { DeleteOptions, Registry, WriteOptions } from './registry.ts';
import type { ActionSubresource, Subresource } from './subresource.ts';
import { type Change, type UpdateOptions, updateObject } from './update.ts';
import { WriteQueue } from './write-queue.ts';
import { type AppliedWriteOptions, managedKindOf, type RegistryParts, type WriteTarget } from './write-target.ts';

export interface StoreRegistryOptions extends Omit<RegistryParts, 'reads' | 'queue' | 'quotas'> {
  readonly store: ObjectStore;
}

/** The Registry over the store: each verb has a file of its own. */
export class StoreRegistry implements Registry {
  /** Reads of objects as bytes. */
  readonly reads: ObjectReads;
  readonly #parts: RegistryParts;

  constructor(options: StoreRegistryOptions) {
    this.reads = new ObjectReads(options.store, options.caches);
    const quotas = new QuotaWriter({ ...options, reads: this.reads });
    this.#parts = { ...options, reads: this.reads, queue: new WriteQueue(options.clock), quotas };
  }

  cache(definition: ResourceDefinition, detail?: Detail): ResourceCache {
    return this.#parts.caches.get(definition, detail);
  }

  async get(definition: ResourceDefinition, namespace: string, name: string): Promise<KubeObject> {
    const stored = await this.reads.stored(definition, namespace, name, undefined);
    if (stored === undefined) throw notFound(groupResource(definition), name);
    return this.reads.decode(definition, stored);
  }

  async isEmpty(definition: ResourceDefinition, namespace: string): Promise<boolean> {
    const store = this.#parts.caches.storeOf(definition);
    const prefix = resourcePrefix(store.prefix, definition, namespace);
    return (await store.list(prefix, { limit: 1 }, { resource: groupResource(definition) })).items.length === 0;
  }

  create(
    definition: ResourceDefinition,
    namespace: string,
    object: KubeObject,
    options: AppliedWriteOptions = {},
  ): Promise<KubeObject> {
    return createObject(this.#parts, definition, namespace, object, options);
  }

  update(
    definition: ResourceDefinition,
    namespace: string,
    name: string,
    change: Change,
    options: UpdateOptions = {},
  ): Promise<{ readonly object: KubeObject; readonly created: boolean }> {
    return updateObject(this.#parts, { definition, namespace, name }, change, options);
  }

  delete(
    definition: ResourceDefinition,
    namespace: string,
    name: string,
    options: DeleteOptions = {},
  ): Promise<Deleted> {
    return deleteObject(this.#parts, { definition, namespace, name }, options);
  }

  /** Runs a request, and repeats it if something that it has read has changed. Errors: ApiError. */
  repeatIfOutdated<T>(request: RepeatedRequest, attempt: (dependencies: Dependencies) => Promise<T>): Promise<T> {
    return repeatIfOutdated(this.#parts.caches, request, attempt);
  }

  /** Removes a value that cannot be read. Errors: ApiError; 409 if it can. */
  deleteUnreadable(
    definition: ResourceDefinition,
    namespace: string,
    name: string,
    options: WriteOptions,
  ): Promise<void> {
    return deleteUnreadable(this.#parts, { definition, namespace, name, subresource: '', options });
  }

  /** Serves a POST on a subresource (TokenRequest, Binding, Eviction). Errors: ApiError 404 without the parent. */
  createSubresource(
    parent: Parent,
    subresource: ActionSubresource,
    body: KubeObject,
    options: Parameters<typeof createSubresource>[4],
  ): Promise<KubeObject> {
    return createSubresource({ ...this.#parts, registry: this }, parent, subresource, body, options);
  }

  /** Runs admission on the options of a CONNECT, which plugins may change. Errors: ApiError. */
  async admitConnection(target: WriteTarget, options: KubeObject): Promise<void> {
    await admitConnection(this.#parts, target, options);
    await confirm(this.#parts, target);
  }

  /** Returns the field management rules of a resource. */
  managedKind(definition: ResourceDefinition, subresource: Subresource | undefined): ManagedKind {
    return managedKindOf(this.#parts, definition, subresource);
  }
}
