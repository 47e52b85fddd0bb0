import type { ManagedKind } from '../apply/managed-kind.ts';
import type { Detail, ResourceCache } from '../cache/types.ts';
import type { RequestContext } from '../request.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { LeaderFence } from '../store/leader-fence.ts';
import type { ResourceDefinition } from './definition.ts';
import type { Subresource } from './subresource.ts';

export interface WriteOptions {
  readonly dryRun?: boolean;
  /** The manager that metadata.managedFields names for this write; default: the client's program. */
  readonly fieldManager?: string;
  /**
   * The client's request, which goes through admission. Absent: the server itself writes, and no admission plugin runs.
   */
  readonly context?: RequestContext;
  /** The registry may change the object that it is given, as no other code keeps it. Default: it changes a copy. */
  readonly ownsObject?: boolean;
  /** The `change` of an update neither modifies the spec that it is given nor builds another one from parts of it. */
  readonly leavesSpec?: boolean;
  /** The update has no precondition and means the same when it is repeated. See `StoreCall`. */
  readonly isIdempotent?: boolean;
  /** An update without a change also rewrites a built-in object that a kube-apiserver has stored. */
  readonly isMigration?: boolean;
  /** The write fails with 409 once this leadership has ended. */
  readonly leader?: LeaderFence | undefined;
}

export interface DeleteOptions extends WriteOptions {
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string };
  readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground';
  readonly orphanDependents?: boolean;
  readonly gracePeriodSeconds?: number;
}

/**
 * CRUD over any resource with all the rules of metadata, concurrency, finalizers and deletion. Handlers use it for
 * clients, controllers and bootstrap for themselves. Objects go in and out in the definition's version, decoded. Errors
 * are ApiError.
 */
export interface Registry {
  get(definition: ResourceDefinition, namespace: string, name: string): Promise<KubeObject>;
  /** Reports whether the store has no object of a resource in a namespace. It needs no cache and no conversion. */
  isEmpty(definition: ResourceDefinition, namespace: string): Promise<boolean>;
  create(
    definition: ResourceDefinition,
    namespace: string,
    object: KubeObject,
    options?: WriteOptions,
  ): Promise<KubeObject>;
  /**
   * Reads, changes and conditionally writes an object. Retries on a conflict, unless `change` set a stale
   * resourceVersion of its own. `change` gets a private copy of the stored object and returns the desired one. It gets
   * undefined if none exists; its result is then created where that is allowed.
   */
  update(
    definition: ResourceDefinition,
    namespace: string,
    name: string,
    change: (current: KubeObject | undefined) => KubeObject | Promise<KubeObject>,
    options?: WriteOptions & {
      readonly subresource?: string;
      readonly allowCreate?: boolean;
      readonly isApplied?: boolean;
    },
  ): Promise<{ readonly object: KubeObject; readonly created: boolean }>;
  /** `gone` is true if the object was removed immediately. Otherwise it stays with a deletionTimestamp. */
  delete(
    definition: ResourceDefinition,
    namespace: string,
    name: string,
    options?: DeleteOptions,
  ): Promise<{ readonly object: KubeObject; readonly gone: boolean; readonly removedAt?: string }>;
  /**
   * Returns the cache of a stored resource, started on first use. With the default detail, `objects`, the process keeps
   * the whole resource from then on. Any other cache is closed when it has had no subscriber and no caller for minutes.
   */
  cache(definition: ResourceDefinition, detail?: Detail): ResourceCache;
  /** Returns the field management rules for an apply, whose result goes to `update` with `isApplied`. */
  managedKind(definition: ResourceDefinition, subresource: Subresource | undefined): ManagedKind;
}
