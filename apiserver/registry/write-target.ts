import type { Random } from '../../base/random.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { Admission } from '../admission/plugin.ts';
import type { ManagedKind } from '../apply/managed-kind.ts';
import type { RequestContext } from '../request.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { StoreCall, StoredValue } from '../store/object-store.ts';
import type { CachePool } from './cache-pool.ts';
import type { ResourceDefinition } from './definition.ts';
import { managedKind } from './managed-fields.ts';
import { groupResource } from './object-meta.ts';
import type { ObjectReads } from './object-reads.ts';
import type { QuotaWriter } from './quota-writer.ts';
import type { WriteOptions } from './registry.ts';
import type { Subresource } from './subresource.ts';
import type { WriteQueue } from './write-queue.ts';

/** The services that the verbs of the registry use. */
export interface RegistryParts {
  readonly reads: ObjectReads;
  readonly queue: WriteQueue;
  readonly quotas: QuotaWriter;
  readonly caches: CachePool;
  readonly admission: Admission;
  readonly clock: Clock;
  readonly random: Random;
  readonly growth?: GrowthGuard | undefined;
}

/** The change of the stored data by one write. Both numbers are negative for a deletion. */
export interface Growth {
  readonly context: RequestContext;
  /** The version in which the object is stored. */
  readonly definition: ResourceDefinition;
  readonly namespace: string;
  /** The store that gets the write. */
  readonly kv: KvClient;
  readonly objects: -1 | 0 | 1;
  readonly sizeBytes: number;
  /** Whether the object is being deleted. */
  readonly isTerminating: boolean;
}

/** Counts the writes of requests, and rejects those for which there is no space. */
export interface GrowthGuard {
  /** Returns a function that must be called with the outcome of the write. Errors: ApiError 429. */
  admit(growth: Growth): (isWritten: boolean) => void;
}

export type AppliedWriteOptions = WriteOptions & {
  /** The object is the result of a server-side apply: its managers are recorded, and its nulls are intentional. */
  readonly isApplied?: boolean;
};

/** The object that a write is for. */
export interface WriteTarget {
  readonly definition: ResourceDefinition;
  readonly namespace: string;
  readonly name: string;
  /** '' is the main resource. */
  readonly subresource: string;
  readonly options: AppliedWriteOptions;
}

/**
 * The outcome of a write attempt. `done` is false if the stored object differed from the one that the write was based
 * on.
 */
export type Attempt<T> =
  | ({ readonly done: true } & T)
  | { readonly done: false; readonly current: StoredValue | undefined };

/** Reads the object of a write from the store. */
export const readStored = (
  { reads }: RegistryParts,
  { definition, namespace, name, options }: WriteTarget,
): Promise<StoredValue | undefined> => reads.stored(definition, namespace, name, options.context?.signal);

/** Returns the result of `first`, or else repeats the write on newer states until it is done. Errors: ApiError. */
export function untilDone<T>(
  parts: RegistryParts,
  target: WriteTarget,
  first: Attempt<T>,
  attempt: (stored: StoredValue | undefined) => Promise<Attempt<T>>,
): T | Promise<T> {
  if (first.done) return first;
  let { current } = first;
  const again = async (hasWaited: boolean): Promise<T | undefined> => {
    const startedMs = parts.clock.nowMs();
    const outcome = await attempt(hasWaited ? await readStored(parts, target) : current);
    if (outcome.done) return outcome;
    current = outcome.current;
    await parts.quotas.noteLoss(target, parts.clock.nowMs() - startedMs);
    return undefined;
  };
  const key = parts.reads.keyOf(target.definition, target.namespace, target.name);
  return parts.queue.repeat(key, again, target.options.context?.signal);
}

/** An attempt that left this object. */
export type WriteAttempt = Attempt<{ readonly object: KubeObject; readonly created?: true }>;

export const subresourceOf = ({ definition, subresource }: WriteTarget): Subresource | undefined =>
  subresource === '' ? undefined : definition.subresources.find(({ name }) => name === subresource);

export const storeCallOf = ({ definition, options }: WriteTarget): StoreCall => ({
  resource: groupResource(definition),
  signal: options.context?.signal,
  isIdempotent: options.isIdempotent === true,
  leader: options.leader,
});

/** Returns the field management rules of a resource. */
export const managedKindOf = (
  { caches }: Pick<RegistryParts, 'caches'>,
  definition: ResourceDefinition,
  subresource: Subresource | undefined,
): ManagedKind =>
  managedKind(definition, subresource, (resource, apiVersion) => caches.inVersion(resource, apiVersion));
