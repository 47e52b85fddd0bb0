import { prefixEnd, utf8Bytes, utf8Text } from '../../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  type RequestOp,
} from '../../../proto/gen/etcd.ts';
import { FIRST, type Generation, isGeneration } from '../state/generation.ts';
import { RECORDS } from '../state/records.ts';
import { put, unchangedSince } from '../state/store.ts';
import { GENERATION_LIMITS } from './limits.ts';

const GENERATION_KEY = RECORDS.generation.key;
/** Followed by the other generation's ID and the source of the notice. The keys have leases. */
const NOTICES = RECORDS.notices.key;

export const GENERATION_RANGE = { ...EMPTY_RANGE_REQUEST, key: GENERATION_KEY, serializable: true };
export const CALL: CallOptions = { timeoutMs: GENERATION_LIMITS.peerMs };

/** A store's record of its generation. */
export interface StoredGeneration {
  readonly generation: Generation;
  readonly modRevision: number;
}

/** The news that another generation exists. */
export interface Notice {
  readonly generation: Generation;
  /** The client URL of one of its masters. Absent if it is known from the archive or from a master's record. */
  readonly url?: string | undefined;
  /** Its age by its own clock. Set only by that generation itself. */
  readonly ageMs?: number | undefined;
}

/** Reads a member's generation. Needs no quorum. Errors: StoreError. */
export async function readGeneration(kv: KvClient, call = CALL): Promise<StoredGeneration> {
  return parseGeneration((await kv.range(GENERATION_RANGE, call)).kvs);
}

/** Returns the generation in the result of `GENERATION_RANGE`. */
export function parseGeneration(kvs: readonly Uint8Array[]): StoredGeneration {
  const [stored] = kvs.map(decodeKeyValue);
  const value = stored && parseJson(utf8Text(stored.value));
  // The masters replace a damaged value with their copy.
  return { generation: isGeneration(value) ? value : FIRST, modRevision: stored?.modRevision ?? 0 };
}

/** Replaces the record, unless it has changed since it was `seen`. A new generation has no notices. Errors: StoreError. */
export async function writeGeneration(kv: KvClient, generation: Generation, seen: StoredGeneration): Promise<void> {
  const requestDeleteRange = { ...EMPTY_DELETE_RANGE_REQUEST, key: NOTICES, rangeEnd: prefixEnd(NOTICES) };
  const success: RequestOp[] = [put(GENERATION_KEY, JSON.stringify(generation))];
  if (generation.id !== seen.generation.id)
    success.push({ request: { case: 'requestDeleteRange', requestDeleteRange } });
  await kv.txn({ compare: [unchangedSince(GENERATION_KEY, seen.modRevision)], success, failure: [] }, CALL);
}

/** Returns the current notices. Needs no quorum. Errors: StoreError. */
export async function readNotices(kv: KvClient, call = CALL): Promise<readonly Notice[]> {
  const range = { key: NOTICES, rangeEnd: prefixEnd(NOTICES), limit: GENERATION_LIMITS.ids, serializable: true };
  const { kvs } = await kv.range({ ...EMPTY_RANGE_REQUEST, ...range }, call);
  return kvs
    .map((bytes) => parseJson(utf8Text(decodeKeyValue(bytes).value)) as Notice | undefined)
    .filter((notice): notice is Notice => isGeneration(notice?.generation));
}

/** Leaves a notice in a store, for a limited time. Errors: StoreError. */
export async function postNotice(kv: KvClient, notice: Notice): Promise<void> {
  const { ID: lease } = await kv.leaseGrant({ ID: 0n, TTL: GENERATION_LIMITS.noticeSeconds }, CALL);
  const source = notice.ageMs !== undefined ? 'itself' : notice.url !== undefined ? 'visit' : 'hearsay';
  const key = `${NOTICES}${notice.generation.id}/${source}`;
  await kv.put({ ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(JSON.stringify(notice)), lease }, CALL);
}

/** Returns the value of a JSON text, or undefined if it is malformed. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
