import { prefixEnd } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import {
  CompareResult,
  CompareTarget,
  decodeKeyValue,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  EventType,
  type KeyValue,
  KVService,
  type RangeResponse,
  type RequestOp,
  type ResponseHeader,
  SortOrder,
  SortTarget,
  type TxnRequest,
  type TxnResponse,
  WatchFilter,
} from '../../proto/gen/etcd.ts';
import { RPC_LIMITS } from '../limits.ts';
import type { CallContext } from '../service.ts';
import { checkCaller, withoutCaller } from './callers.ts';
import { eventsOf } from './events.ts';

/**
 * A place in a queue. A queue is a prefix with one key per session, `<name>/<lease id in hexadecimal>`, ordered by
 * create revision; the first is the holder. A key is deleted with its lease, so a dead caller blocks the others for at
 * most its TTL. Source: etcd client/v3/concurrency.
 */
export interface QueuePlace {
  readonly prefix: string;
  readonly key: string;
  readonly createRevision: number;
}

/** Returns the key prefix of a queue. The trailing slash separates it from queues whose names merely start the same. */
export function prefixOf(name: string): string {
  return `${name}/`;
}

/** The result of taking a place. `previous` is the existing key if the session was already in the queue. */
export interface Taken {
  readonly place: QueuePlace;
  readonly header: ResponseHeader | undefined;
  readonly previous: KeyValue | undefined;
  /** The queue's first key as of the transaction. */
  readonly first: KeyValue | undefined;
}

/** Takes a place at the end of the queue, or returns the session's existing place. */
export async function takePlace(
  kv: KvClient,
  queue: { readonly name: string; readonly lease: bigint; readonly value: Uint8Array },
  context: CallContext,
): Promise<Taken> {
  const prefix = prefixOf(queue.name);
  const key = prefix + queue.lease.toString(16);
  const first: RequestOp = { request: { case: 'requestRange', requestRange: firstIn(prefix) } };
  const put = { ...EMPTY_PUT_REQUEST, key, value: queue.value, lease: queue.lease };
  const request: TxnRequest = {
    compare: [createdAt(key, 0)],
    success: [{ request: { case: 'requestPut', requestPut: put } }, first],
    failure: [{ request: { case: 'requestRange', requestRange: { ...EMPTY_RANGE_REQUEST, key } } }, first],
  };
  checkSize(request);
  checkCaller(context);
  // Ignore cancellation here: a place can be released only if it is known whether it was taken.
  const response = await kv.txn(request, withoutCaller(context));
  const previous = response.succeeded ? undefined : keyValueIn(response, 0);
  return {
    place: { prefix, key, createRevision: previous?.createRevision ?? response.header?.revision ?? 0 },
    header: response.header,
    previous,
    first: keyValueIn(response, 1),
  };
}

/** Waits until all earlier places are released. */
export async function untilFirst(kv: KvClient, place: QueuePlace, context: CallContext): Promise<void> {
  for (;;) {
    checkCaller(context);
    const before = await kv.range(
      {
        ...EMPTY_RANGE_REQUEST,
        key: place.prefix,
        rangeEnd: prefixEnd(place.prefix),
        sortTarget: SortTarget.CREATE,
        sortOrder: SortOrder.DESCEND,
        maxCreateRevision: place.createRevision - 1,
        limit: 1,
      },
      context,
    );
    const neighbour = firstOf(before);
    if (neighbour === undefined) return;
    await untilDeleted(kv, neighbour.key, before.header?.revision ?? 0, context);
  }
}

/** Returns the oldest key in the queue. */
export async function firstPlace(
  kv: KvClient,
  prefix: string,
  context: CallContext,
): Promise<{ readonly header: ResponseHeader | undefined; readonly kv: Uint8Array | undefined }> {
  const response = await kv.range(firstIn(prefix), context);
  return { header: response.header, kv: response.kvs[0] };
}

/** Releases a place after a failure. If that fails too, the key is deleted when its lease expires. */
export async function abandonPlace(kv: KvClient, place: QueuePlace, context: CallContext): Promise<void> {
  try {
    await leavePlace(kv, place, withoutCaller(context));
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
  }
}

/** Deletes a place if it is still the one that was taken. */
export function leavePlace(
  kv: KvClient,
  place: Omit<QueuePlace, 'prefix'>,
  context: CallContext,
): Promise<TxnResponse> {
  const requestDeleteRange = { key: place.key, rangeEnd: '', prevKv: false };
  return ifStillThere(kv, place, { case: 'requestDeleteRange', requestDeleteRange }, context);
}

/** Runs an operation if the place's key still has its original create revision. */
export function ifStillThere(
  kv: KvClient,
  place: Omit<QueuePlace, 'prefix'>,
  request: Exclude<RequestOp['request'], undefined>,
  context: CallContext,
): Promise<TxnResponse> {
  const txn = { compare: [createdAt(place.key, place.createRevision)], success: [{ request }], failure: [] };
  checkSize(txn);
  return kv.txn(txn, context);
}

/** Returns the given lease, or grants a new one that is not kept alive. */
export async function sessionLease(kv: KvClient, lease: bigint, context: CallContext): Promise<bigint> {
  if (lease !== 0n) return lease;
  return (await kv.leaseGrant({ TTL: RPC_LIMITS.sessionTtlSeconds, ID: 0n }, context)).ID;
}

async function untilDeleted(kv: KvClient, key: string, revision: number, context: CallContext): Promise<void> {
  const request = { key, startRevision: revision + 1, filters: [WatchFilter.NOPUT] };
  for await (const { events } of eventsOf(kv, request, context)) {
    if (events.some(({ type }) => type === EventType.DELETE)) return;
  }
}

const firstIn = (prefix: string): typeof EMPTY_RANGE_REQUEST => ({
  ...EMPTY_RANGE_REQUEST,
  key: prefix,
  rangeEnd: prefixEnd(prefix),
  sortTarget: SortTarget.CREATE,
  sortOrder: SortOrder.ASCEND,
  limit: 1,
});

const createdAt = (key: string, createRevision: number): TxnRequest['compare'][number] => ({
  result: CompareResult.EQUAL,
  target: CompareTarget.CREATE,
  key,
  targetUnion: { case: 'createRevision', createRevision },
  rangeEnd: '',
});

function keyValueIn(response: TxnResponse, index: number): KeyValue | undefined {
  const op = response.responses[index]?.response;
  return op?.case === 'responseRange' ? firstOf(op.responseRange) : undefined;
}

function firstOf(response: RangeResponse): KeyValue | undefined {
  const [bytes] = response.kvs;
  return bytes === undefined ? undefined : decodeKeyValue(bytes);
}

function checkSize(request: TxnRequest): void {
  if (KVService.Txn.encodeRequest(request).length > RPC_LIMITS.maxRequestBytes) {
    throw new StoreError('REQUEST_TOO_LARGE');
  }
}
