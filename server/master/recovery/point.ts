/** Reads the restored point from a member, or from rows that no member has opened. */

import type { Timeline } from '../../../backup/archive.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { KeyRange } from '../../../history/span.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST, type KeyValue, SortOrder, SortTarget } from '../../../proto/gen/etcd.ts';
import { isGeneration } from '../state/generation/generation.ts';
import { GENERATION } from '../state/generation/records.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { keysWith, RECORDS } from '../state/records.ts';
import { fetchRecords, type Records, readPages, StoreRecord } from '../state/store.ts';
import type { RestoredPoint } from './evidence.ts';
import { RECOVERY_LIMITS } from './limits.ts';

/** A store that is only read. */
export interface StoreView extends Omit<RestoredPoint, 'records'> {
  under(prefix: string): AsyncIterable<KeyValue>;
  /** Yields one key, or those with a prefix in key order. */
  range(range: KeyRange): AsyncIterable<KeyValue>;
  /** Reports whether the store has written a timeline, or was restored from it. */
  belongsTo?(timeline: Timeline): boolean;
}

/**
 * The revision of the point, which the writes of an interrupted plan would hide. It counts while the record of the
 * generation is at `generationRevision`.
 */
export const POINT_REVISION = new StoreRecord<{ revision: number; generationRevision: number }>('pointRevision');

/** The records that a plan reads. */
export const PLANNED_KEYS = [
  ...keysWith('merged'),
  RECORDS.apiServers.key,
  RECORDS.proof.key,
  RECORDS.controllersPause.key,
];

/** Errors: those of `under`. */
export async function readRecords(under: StoreView['under']): Promise<Records> {
  const records = new Map<string, KeyValue>();
  for (const prefix of PLANNED_KEYS) for await (const row of under(prefix)) records.set(row.key, row);
  return records;
}

/** Returns a reader of a member's own memory, which needs no quorum. Errors of the reader: StoreError. */
export function readerOf(kv: KvClient, timeoutMs: number = MASTER_LIMITS.callMs): StoreView['under'] {
  return async function* (prefix) {
    for await (const page of readPages(kv, prefix, { limit: RECOVERY_LIMITS.pageKeys, serializable: true, timeoutMs }))
      yield* page;
  };
}

/** Returns the view of a member. Errors: StoreError. */
export async function viewOf(kv: KvClient): Promise<StoreView> {
  const { header, kvs } = await kv.range(
    {
      ...EMPTY_RANGE_REQUEST,
      key: '\0',
      rangeEnd: '\0',
      keysOnly: true,
      serializable: true,
      limit: 1,
      sortTarget: SortTarget.MOD,
      sortOrder: SortOrder.DESCEND,
    },
    { timeoutMs: RECOVERY_LIMITS.evidenceMs },
  );
  const storeRevision = header?.revision ?? 0;
  const written = kvs.map(decodeKeyValue)[0]?.modRevision ?? 0;
  // Only deletions follow the last put, unless `backup restore` or an interrupted attempt has raised the revision.
  const isRaised = storeRevision - written > RAISED_REVISIONS;
  const records = await fetchRecords(kv, [POINT_REVISION, GENERATION], { serializable: true });
  const noted = POINT_REVISION.in(records);
  const interrupted = noted?.generationRevision === GENERATION.revisionIn(records) ? noted.revision : undefined;
  // A repeated command finds a generation that has written nothing, and must report the same losses again.
  const stored = GENERATION.revisionIn(records) === storeRevision ? GENERATION.in(records) : undefined;
  const unused = isGeneration(stored) ? stored.pointRevision : undefined;
  const under = readerOf(kv);
  async function* range({ key, rangeEnd }: KeyRange): AsyncIterable<KeyValue> {
    if (rangeEnd !== '') return yield* under(key);
    const request = { ...EMPTY_RANGE_REQUEST, key, serializable: true };
    yield* (await kv.range(request, { timeoutMs: MASTER_LIMITS.callMs })).kvs.map(decodeKeyValue);
  }
  return { revision: interrupted ?? unused ?? (isRaised ? written : storeRevision), storeRevision, under, range };
}

const RAISED_REVISIONS = 100_000;
