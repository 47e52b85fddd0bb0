import { prefixEnd } from '../../base/bytes.ts';
import type { CancelSignal } from '../../base/cancel.ts';
import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock, Job } from '../../io/interfaces.ts';
import {
  type Compare,
  decodeKeyValue,
  EMPTY_PUT_REQUEST,
  type KeyValue,
  type PutRequest,
  type RangeResponse,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from '../../proto/gen/etcd.ts';
import { type GroupResource, internalError } from '../errors.ts';
import { withKeys } from '../scheme/pending-key.ts';
import { eachWithConversions } from '../scheme/remote-conversion.ts';
import { type Additions, isAt, NO_ADDITIONS } from './compares.ts';
import { type TransformerOf, unencrypted } from './encryption/encryption.ts';
import { KeyUnavailable, TransformError, type ValueTransformer } from './encryption/transformer.ts';
import { checkLeader, type LeaderFence } from './leader-fence.ts';
import { LeasePool } from './lease-pool.ts';
import { STORE_LIMITS } from './limits.ts';
import { rangeOf } from './range-request.ts';
import { RevisionTimes } from './revision-times.ts';
import { type Attempt, isStoreFull, storeFailure } from './store-failure.ts';
import { type ConditionalWrite, writeThroughFailover } from './write-retry.ts';

/** One value and the revision that wrote it, which is its resourceVersion. */
export interface StoredValue {
  readonly key: string;
  /** The decrypted value. */
  readonly value: Buffer;
  readonly revision: number;
  /** Whether a write would encrypt it differently. Any update then rewrites it, even a no-op. */
  readonly isStale: boolean;
}

export interface StoredPage {
  readonly items: readonly StoredValue[];
  /** The store's revision this page is a snapshot of. */
  readonly revision: number;
  readonly more: boolean;
  /** The number of keys in the range, from `start` on. */
  readonly count: number;
}

export type WriteResult =
  | { readonly done: true; readonly revision: number }
  /** Another writer won. `current` is the present value, if any. */
  | { readonly done: false; readonly current: StoredValue | undefined };

/** A write of a key that must still be at `expected`; with 0, it must not exist. */
export interface ConditionalPut {
  readonly key: string;
  readonly value: Buffer;
  readonly expected: number;
  readonly resource: GroupResource;
}

export interface StoreCall {
  readonly resource: GroupResource;
  readonly signal?: CancelSignal | undefined;
  /** The request has no precondition and means the same when it is repeated, as a merge patch does. */
  readonly isIdempotent?: boolean;
  /** The leadership that a write depends on. */
  readonly leader?: LeaderFence | undefined;
  /** The requests of several users wait for the result, so it must not wait for a time slice of the first. */
  readonly isShared?: boolean;
  /** A read that is not worth a long wait. */
  readonly isBrief?: boolean;
  /** Further parts of a write's transaction. If one of these conditions fails, `current` is the expected value. */
  readonly additions?: Additions;
}

/** Called for each request to the store. */
export type StoreObserver = (operation: string, resource: GroupResource, seconds: number, hasFailed: boolean) => void;

/**
 * Optimistic reads and writes of single keys, in the transactions that kube-apiserver uses (etcd3 store: OptimisticPut
 * and OptimisticDelete). Errors are ApiError.
 */
export class ObjectStore {
  readonly kv: KvClient;
  /** `/registry`, without a slash at the end. */
  readonly prefix: string;
  /** When the responses showed each revision. */
  readonly times = new RevisionTimes();
  readonly #leases: LeasePool;
  readonly #clock: Clock;
  readonly #answered: StoreObserver | undefined;
  readonly #transformerOf: TransformerOf;
  readonly #job: (() => Job | undefined) | undefined;
  /** The revision in the latest response. Every later write has a higher one. */
  #seenRevision = 0;

  constructor(
    kv: KvClient,
    options: {
      readonly prefix?: string;
      readonly clock: Clock;
      readonly answered?: StoreObserver;
      /** Default: nothing is encrypted. */
      readonly transformerOf?: TransformerOf;
      /** Returns the job that makes a call. It gets the response in one of its time slices. */
      readonly job?: (() => Job | undefined) | undefined;
    },
  ) {
    this.kv = kv;
    this.prefix = (options.prefix ?? '/registry').replace(/\/+$/, '');
    this.#leases = new LeasePool(kv, options.clock);
    this.#clock = options.clock;
    this.#answered = options.answered;
    this.#job = options.job;
    this.#transformerOf = options.transformerOf ?? unencrypted;
  }

  /**
   * Decrypts a value that was not read through this store, but from a watch. Must be called inside `withKeys` or
   * `eachWithConversions`. Errors: TransformError that names the key.
   */
  reveal(resource: GroupResource, key: string, stored: Buffer): Buffer {
    try {
      return this.#transformerOf(resource).fromStorage(stored, key).value;
    } catch (error) {
      throw error instanceof TransformError ? untransformed(key, error) : error;
    }
  }

  /** Reads one key linearizably. */
  async get(
    key: string,
    call: StoreCall,
  ): Promise<{ readonly value: StoredValue | undefined; readonly revision: number }> {
    const response = await this.#guard('get', false, call, (o) =>
      this.kv.range(rangeOf({ key }), { ...o, ...ONE_KEY }),
    );
    return { value: await this.#storedValue(response.kvs, call), revision: revisionOf(response) };
  }

  /**
   * Like `get`, but returns a value that no key decrypts as it is stored. Errors: ApiError, also while a KMS plugin is
   * unavailable, because the value may be intact.
   */
  async getDamaged(
    key: string,
    call: StoreCall,
  ): Promise<(StoredValue & { readonly isUndecryptable?: true }) | undefined> {
    const {
      kvs: [bytes],
    } = await this.#guard('get', false, call, (o) => this.kv.range(rangeOf({ key }), { ...o, ...ONE_KEY }));
    if (bytes === undefined) return undefined;
    const kv = decodeKeyValue(bytes);
    const stored = { key, value: valueBuffer(kv), revision: kv.modRevision, isStale: false };
    return this.#transform(call.resource, (transformer) => {
      try {
        return { ...stored, ...transformer.fromStorage(stored.value, key) };
      } catch (error) {
        if (!(error instanceof TransformError) || error instanceof KeyUnavailable) throw error;
        return { ...stored, isUndecryptable: true as const };
      }
    });
  }

  /** Evaluates conditions linearizably, and reads a key at the same revision. */
  async check(
    compare: readonly Compare[],
    call: StoreCall,
    key?: string,
  ): Promise<{ readonly holds: boolean; readonly value: StoredValue | undefined }> {
    const read = key === undefined ? [] : [readOf(key)];
    const response = await this.#guard('get', false, call, (o) =>
      this.kv.txn({ compare: [...compare], success: read, failure: read }, { ...o, ...ONE_KEY }),
    );
    return { holds: response.succeeded, value: await this.#storedValue(rangeAt(response, 0) ?? [], call) };
  }

  /** Writes a key that must not exist. */
  create(key: string, value: Buffer, ttlSeconds: number, call: StoreCall): Promise<WriteResult> {
    return this.#put('create', key, value, { expected: 0, ttlSeconds }, call);
  }

  /** Writes a key that must still be at `expected`. */
  update(key: string, value: Buffer, expected: number, ttlSeconds: number, call: StoreCall): Promise<WriteResult> {
    return this.#put('update', key, value, { expected, ttlSeconds }, call);
  }

  /** Returns the put that stores a value, encrypted if its resource is. */
  putOf(key: string, value: Buffer, resource: GroupResource): Promise<PutRequest> {
    return this.#transform(resource, (one) => ({ ...EMPTY_PUT_REQUEST, key, value: one.toStorage(value, key) }));
  }

  /** Runs a transaction that has no key of its own. It is not sent again after a failover. */
  async apply({ compares, puts }: Additions, call: StoreCall): Promise<WriteResult> {
    const request: TxnRequest = { compare: [...compares], success: puts.map(operationOf), failure: [] };
    const response = await this.#guard('update', true, call, (o) => this.kv.txn(request, o));
    return response.succeeded ? { done: true, revision: revisionOf(response) } : { done: false, current: undefined };
  }

  /** Writes several keys at one revision. Returns false if a condition fails. */
  async putAll(puts: readonly ConditionalPut[], additions: Additions): Promise<boolean> {
    const own = await Promise.all(puts.map(({ key, value, resource }) => this.putOf(key, value, resource)));
    const compares = [...puts.map(({ key, expected }) => isAt(key, expected)), ...additions.compares];
    const call = { resource: puts[0]?.resource ?? { group: '', resource: '' } };
    return (await this.apply({ compares, puts: [...own, ...additions.puts] }, call)).done;
  }

  async delete(key: string, expected: number, call: StoreCall): Promise<WriteResult> {
    const { compares, puts } = call.additions ?? NO_ADDITIONS;
    const requestDeleteRange = { key, rangeEnd: '', prevKv: false };
    const request: TxnRequest = {
      compare: [isAt(key, expected), ...compares],
      success: [{ request: { case: 'requestDeleteRange', requestDeleteRange } }, ...puts.map(operationOf)],
      failure: [readOf(key)],
    };
    const send = (timeoutMs: number) => this.kv.txn(this.#whileLeading(request, call), { timeoutMs });
    try {
      // A deletion in the history may be another client's, and only one of the two may succeed.
      const write = { key, expected, value: undefined, acceptsTwin: false, floor: this.#seenRevision, send };
      return await this.#write('delete', write, call);
    } catch (error) {
      // A full store rejects every put, but deletions must still free space.
      if (puts.length === 0 || !isStoreFull(error)) throw error;
      return this.delete(key, expected, { ...call, additions: { compares, puts: [] } });
    }
  }

  /**
   * Keys with `prefix` from `start` (a path below it) on, at most `limit` (0 = all), as of `revision` (0 = now,
   * linearizable). Errors: ApiError Expired for a compacted revision, Timeout for a future one.
   */
  async list(
    prefix: string,
    options: { readonly start?: string; readonly limit?: number; readonly revision?: number },
    call: StoreCall,
  ): Promise<StoredPage> {
    const request = rangeOf({
      key: prefix + (options.start ?? ''),
      rangeEnd: prefixEnd(prefix),
      limit: options.limit ?? 0,
      revision: options.revision ?? 0,
    });
    const response = await this.#guard('list', false, call, (o) =>
      this.kv.range(request, { ...o, isPage: request.limit > 0 }),
    );
    const transformer = this.#transformerOf(call.resource);
    const items = await eachWithConversions(response.kvs, (bytes) => {
      const { key, ...kv } = decodeKeyValue(bytes);
      try {
        return { ...transformer.fromStorage(valueBuffer(kv), key), key, revision: kv.modRevision };
      } catch (error) {
        throw error instanceof TransformError ? internalError(untransformed(key, error).message) : error;
      }
    });
    return {
      items,
      revision: options.revision ? options.revision : revisionOf(response),
      more: response.more,
      count: response.count,
    };
  }

  /** Returns the revision of everything committed so far: a cheap linearizable read. */
  async currentRevision(call: StoreCall): Promise<number> {
    const request = rangeOf({ key: `${this.prefix}\0`, countOnly: true });
    return revisionOf(await this.#guard('get', false, call, (o) => this.kv.range(request, { ...o, ...ONE_KEY })));
  }

  /** Errors: ApiError Expired when the store has compacted the revision. */
  async checkKept(revision: number, call: StoreCall): Promise<void> {
    const request = rangeOf({ key: `${this.prefix}\0`, countOnly: true, revision });
    await this.#guard('list', false, call, (o) => this.kv.range(request, { ...o, ...ONE_KEY }));
  }

  async #put(
    verb: string,
    key: string,
    value: Buffer,
    conditions: PutConditions,
    call: StoreCall,
  ): Promise<WriteResult> {
    const { expected, ttlSeconds } = conditions;
    const { compares, puts } = call.additions ?? NO_ADDITIONS;
    const floor = this.#seenRevision;
    const fenceKey = expected === 0 ? `${this.prefix}.retry/${floor}${key}` : undefined;
    const stored = await this.#transform(call.resource, (one) => one.toStorage(value, key));
    const txnWith = (lease: bigint, fencedAt: number): TxnRequest => {
      const requestPut = { key, value: stored, lease, prevKv: false, ignoreValue: false, ignoreLease: false };
      const compare = [isAt(key, expected), ...compares];
      if (fenceKey !== undefined) compare.push(isAt(fenceKey, fencedAt));
      return { compare, success: [requestPut, ...puts].map(operationOf), failure: [readOf(key)] };
    };
    const send = (timeoutMs: number, fencedAt: number) =>
      this.#leases.under(ttlSeconds, (lease) =>
        this.kv.txn(this.#whileLeading(txnWith(lease, fencedAt), call), { timeoutMs }),
      );
    const fence = fenceKey === undefined ? undefined : (timeoutMs: number) => this.#fence(fenceKey, timeoutMs);
    // A new object has its own UID. But two clients that increment one counter send the same bytes, and only one of
    // them may succeed.
    const acceptsTwin = expected === 0 || call.isIdempotent === true;
    const result = await this.#write(verb, { key, expected, value: stored, acceptsTwin, floor, send, fence }, call);
    // Another writer of this key, or a late call of `fence`, moved the fence. The next attempt has a newer one.
    const isFenced = fence !== undefined && compares.length === 0 && !result.done && result.current === undefined;
    return isFenced && this.#seenRevision > floor ? this.#put(verb, key, value, conditions, call) : result;
  }

  /** Changes the revision of a fence key, and returns it. */
  async #fence(key: string, timeoutMs: number): Promise<number> {
    const put = (lease: bigint) => this.kv.put({ ...EMPTY_PUT_REQUEST, key, lease }, { timeoutMs });
    return (await this.#leases.under(STORE_LIMITS.fenceSeconds, put)).header?.revision ?? 0;
  }

  /** Adds the leadership to a transaction's conditions, and reads its key if they fail. */
  #whileLeading(request: TxnRequest, { leader }: StoreCall): TxnRequest {
    if (leader?.kv !== this.kv) return request;
    return {
      compare: [...request.compare, isAt(leader.key, leader.revision)],
      success: request.success,
      failure: [...request.failure, readOf(leader.key)],
    };
  }

  async #write(verb: string, write: ConditionalWrite, call: StoreCall): Promise<WriteResult> {
    const { leader, resource } = call;
    if (leader !== undefined && leader.kv !== this.kv) await confirmLeader(leader, { verb, resource, write: false });
    const store = { kv: this.kv, clock: this.#clock };
    const response = await this.#guard(verb, true, call, () => writeThroughFailover(store, write));
    if (typeof response === 'number') return { done: true, revision: response };
    if (response.succeeded) return { done: true, revision: revisionOf(response) };
    const held = rangeAt(response, 1);
    if (leader !== undefined && held !== undefined) checkLeader(leader, held);
    return { done: false, current: await this.#storedValue(rangeAt(response, 0) ?? [], call) };
  }

  async #storedValue([bytes]: readonly Uint8Array[], { resource }: StoreCall): Promise<StoredValue | undefined> {
    if (bytes === undefined) return undefined;
    const kv = decodeKeyValue(bytes);
    const revealed = await this.#transform(resource, (one) => one.fromStorage(valueBuffer(kv), kv.key));
    return { ...revealed, key: kv.key, revision: kv.modRevision };
  }

  async #transform<T>(resource: GroupResource, work: (transformer: ValueTransformer) => T): Promise<T> {
    try {
      return await withKeys(() => work(this.#transformerOf(resource)));
    } catch (error) {
      throw error instanceof TransformError ? internalError(error.message) : error;
    }
  }

  async #guard<T extends RangeResponse | TxnResponse | number>(
    verb: string,
    write: boolean,
    call: StoreCall,
    run: (options: CallOptions) => Promise<T>,
  ): Promise<T> {
    const attempt: Attempt = { verb, resource: call.resource, write };
    const beganMs = this.#clock.nowMs();
    const job = call.isShared === true ? undefined : this.#job?.();
    let hasFailed = false;
    try {
      // A write that was sent is not cancelled when its client disconnects: its outcome would be unknown.
      const signal = write ? undefined : call.signal;
      const timeoutMs = call.isBrief === true ? STORE_LIMITS.briefTimeoutMs : STORE_LIMITS.callTimeoutMs;
      const response = await run({ timeoutMs, ...(signal ? { signal } : {}) });
      this.#seenRevision = typeof response === 'number' ? response : revisionOf(response);
      this.times.add(this.#seenRevision, this.#clock.wallMs());
      return response;
    } catch (error) {
      hasFailed = true;
      throw storeFailure(error, attempt);
    } finally {
      this.#answered?.(verb, call.resource, (this.#clock.nowMs() - beganMs) / 1_000, hasFailed);
      if (job?.isRunning === false) await job.nextSlice();
    }
  }
}

/** No transaction spans two stores, so a write to another store reads the leadership directly before it is sent. */
async function confirmLeader(leader: LeaderFence, attempt: Attempt): Promise<void> {
  try {
    const options = { timeoutMs: STORE_LIMITS.callTimeoutMs, ...ONE_KEY };
    checkLeader(leader, (await leader.kv.range(rangeOf({ key: leader.key }), options)).kvs);
  } catch (error) {
    throw storeFailure(error, attempt);
  }
}

/** Such a read is cheap to retry. */
const ONE_KEY: CallOptions = { attemptTimeoutMs: STORE_LIMITS.attemptTimeoutMs };

export { rangeOf };

const readOf = (key: string): RequestOp => ({ request: { case: 'requestRange', requestRange: rangeOf({ key }) } });
const operationOf = (requestPut: PutRequest): RequestOp => ({ request: { case: 'requestPut', requestPut } });

/** Returns the keys that an operation of a transaction has read. */
function rangeAt({ responses }: TxnResponse, index: number): readonly Uint8Array[] | undefined {
  const response = responses[index]?.response;
  return response?.case === 'responseRange' ? response.responseRange.kvs : undefined;
}

interface PutConditions {
  readonly expected: number;
  readonly ttlSeconds: number;
}

/** Returns the value as a Buffer over the same bytes. */
export function valueBuffer({ value }: Pick<KeyValue, 'value'>): Buffer {
  return Buffer.from(value.buffer, value.byteOffset, value.length);
}

/** Returns kube-apiserver's error for a value that cannot be decrypted. */
const untransformed = (key: string, { message, fault }: TransformError): TransformError =>
  new TransformError(`unable to transform key ${JSON.stringify(key)}: ${message}`, fault);

const revisionOf = (response: RangeResponse | TxnResponse): number => response.header?.revision ?? 0;
