import { utf8Text } from '../../../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../../../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST } from '../../../../proto/gen/etcd.ts';
import { commit, fetchRecords, parseJson, type ReadOptions, StoreRecord, unchangedSince } from '../store.ts';
import { FIRST, type Generation, isGeneration } from './generation.ts';
import { GENERATION_LIMITS } from './limits.ts';

export const GENERATION = new StoreRecord<unknown>('generation');
/** By the other generation's ID and the source of the notice. The keys have leases. */
export const NOTICES = new StoreRecord<Notice>('notices');

export const GENERATION_RANGE = { ...EMPTY_RANGE_REQUEST, key: GENERATION.key, serializable: true };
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
  /** Its timeline, if it is known from the archive. */
  readonly timeline?: number | undefined;
  /** Its age by its own clock when it posted the notice. Set only by that generation itself. */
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
  const writes = [GENERATION.put(generation), ...(generation.id === seen.generation.id ? [] : [NOTICES.delete()])];
  await commit(kv, writes, { ...CALL, when: [unchangedSince(GENERATION.key, seen.modRevision)] });
}

/** Returns the current notices. Needs no quorum, unless `serializable` is false. Errors: StoreError. */
export async function readNotices(kv: KvClient, call: ReadOptions = CALL): Promise<readonly Notice[]> {
  const notices = NOTICES.allIn(await fetchRecords(kv, [NOTICES], { serializable: true, ...call }));
  return [...notices.values()].filter(({ generation }) => isGeneration(generation)).slice(0, GENERATION_LIMITS.ids);
}

/** Leaves a notice in a store, for a limited time. Errors: StoreError. */
export async function postNotice(kv: KvClient, notice: Notice): Promise<void> {
  const { ID: lease } = await kv.leaseGrant({ ID: 0n, TTL: GENERATION_LIMITS.noticeSeconds }, CALL);
  const source = notice.ageMs !== undefined ? 'itself' : notice.url !== undefined ? 'visit' : 'hearsay';
  await commit(kv, [NOTICES.put(notice, `${notice.generation.id}/${source}`, lease)], CALL);
}
