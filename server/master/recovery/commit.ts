/** Writes a plan to the store. */

import { isDeepStrictEqual } from 'node:util';
import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import { prefixEnd } from '../../../base/bytes.ts';
import { StoreError } from '../../../base/store-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { EMPTY_DELETE_RANGE_REQUEST, EMPTY_PUT_REQUEST } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { storePrefixOf } from '../settings/stored-secrets.ts';
import { GENERATION } from '../state/generation/records.ts';
import { FINGERPRINTS, fingerprintsOf } from '../state/keys/fingerprints.ts';
import { successionOf } from '../state/keys/succession.ts';
import { keysWith, RECORDS, type RecordName } from '../state/records.ts';
import { REVOCATIONS } from '../state/revocations.ts';
import { nextVersion, openRecord, SETTINGS_RECORD, sealRecord } from '../state/settings/record.ts';
import type { ClusterSettings } from '../state/settings/values.ts';
import { commit, deletionOf, put, unchangedSince } from '../state/store.ts';
import { REGISTERED_TOKENS, TOKENS } from '../state/token.ts';
import { RECOVERY_LIMITS } from './limits.ts';
import { pauseWrites } from './pause.ts';
import { droppedObjects, type GenerationPlan } from './plan.ts';
import { POINT_REVISION } from './point.ts';

/** A member with a quorum. */
export interface WritableStore {
  readonly kv: KvClient;
  /** Raises the revision and compacts there, unless the store has reached `ifBelow`. */
  raiseRevision(request: { readonly revision: number; readonly ifBelow: number }): Promise<void>;
}

/**
 * Begins the generation, and reports whether it did: another master may have changed a record since the plan. The last
 * transaction decides, and all that precedes it can be repeated. Errors: StoreError.
 */
export async function commitPlan({ kv, raiseRevision }: WritableStore, plan: GenerationPlan): Promise<boolean> {
  const { point, generation, source } = plan;
  const revision = generation.firstRevision;
  // Masters that resume together plan slightly different revisions, and only the first of them raises it.
  await raiseRevision({ revision, ifBelow: Math.ceil((point.storeRevision + revision) / 2) });
  for (const key of [
    ...keysWith('dropped'),
    ...(source.kind === 'restore' ? keysWith('detached') : []),
    ...droppedObjects(plan),
  ])
    await kv.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key, rangeEnd: prefixEnd(key) }, CALL);
  const noted = POINT_REVISION.put({
    revision: point.revision,
    generationRevision: GENERATION.revisionIn(point.records),
  });
  if ((await commit(kv, [noted], { when: [GENERATION.unchangedIn(point.records)] })) === undefined) return false;
  await retireTokens(kv, plan.deletedTokens);
  const objects = await writeObjects(kv, plan);
  if (objects === 'changed') return false;
  const writes = Object.entries(mergedRecords(plan)).flatMap(([name, value]) =>
    value === undefined ? [] : [{ key: RECORDS[name as keyof typeof RECORDS].key, value }],
  );
  const compare = writes.map(({ key }) => unchangedSince(key, point.records.get(key)?.modRevision ?? 0));
  const success = writes.map(({ key, value }) => (value === null ? deletionOf(key) : put(key, JSON.stringify(value))));
  success.push(POINT_REVISION.delete());
  if (plan.pausesControllers || objects === 'rejected') success.push(...pauseWrites(storePrefixOf(plan.settings)));
  return (await kv.txn({ compare, success, failure: [] }, CALL)).succeeded;
}

/** Retains the volumes, and corrects work and tokens. A full store rejects a put, which must not fail a recovery. */
async function writeObjects(kv: KvClient, { forecast }: GenerationPlan): Promise<'written' | 'changed' | 'rejected'> {
  const writes = [...(forecast?.keptVolumes ?? []), ...(forecast?.corrections ?? [])];
  let isChanged = false;
  let isRejected = false;
  await forEachBounded(writes, RECOVERY_LIMITS.pageKeys, async ({ key, value, revision }) => {
    const requestPut = value && { ...EMPTY_PUT_REQUEST, key, value };
    const write = requestPut ? { request: { case: 'requestPut', requestPut } as const } : deletionOf(key);
    try {
      if ((await commit(kv, [write], { when: [unchangedSince(key, revision)] })) === undefined) isChanged = true;
    } catch (error) {
      if (!(error instanceof StoreError && error.code === 'NO_SPACE')) throw error;
      isRejected = true;
    }
  });
  if (isChanged) return 'changed';
  return isRejected ? 'rejected' : 'written';
}

/** Deletes join tokens, so that no master's configuration registers them again. Errors: StoreError. */
export async function retireTokens(kv: KvClient, ids: readonly string[]): Promise<void> {
  for (const id of ids) await commit(kv, [TOKENS.delete(id), REGISTERED_TOKENS.put('', id)]);
}

/** Returns the new value of each merged record: undefined keeps it, and null deletes it. */
function mergedRecords(
  plan: GenerationPlan,
): Record<Exclude<RecordName<'merged'>, 'tokens' | 'registeredTokens' | 'pointRevision'>, object | null | undefined> {
  const { generation, rotation, revocations, foreignKeys } = plan;
  const { records } = plan.point;
  const { authorities } = plan.keys;
  const seen = SETTINGS_RECORD.in(records);
  const current = nextSettings(plan);
  const origin = FINGERPRINTS.in(records)?.origin ?? plan.source.keys.origin;
  const isRotated = successionOf(authorities).newestMs > 0;
  const update = current && { current, revertReason: 'the cluster was restored, recovered or resumed' };
  return {
    generation,
    settings: update && sealRecord(update, { seen, sealKey: authorities['seal.key'] }),
    revocations: revocations.length === 0 ? undefined : [...(REVOCATIONS.in(records) ?? []), ...revocations],
    rotation: rotation ?? null,
    fingerprints: plan.replacesCas && foreignKeys.length === 0 ? fingerprintsOf({ authorities, origin }) : undefined,
    unpublishedCas: isRotated ? {} : undefined,
  };
}

/** Returns the planned settings as a new version, or undefined if the store needs none. */
export function nextSettings({ settings, known, point, keys }: GenerationPlan): ClusterSettings | undefined {
  const record = SETTINGS_RECORD.in(point.records);
  if (record === undefined && known.newest.version === 0) return undefined;
  const stored = openRecord(record, keys.authorities['seal.key'])?.current;
  // A change that was in progress then continues.
  if (known.newest.version === stored?.version && isDeepStrictEqual(JSON.parse(JSON.stringify(settings)), stored))
    return undefined;
  return { ...settings, version: Math.max(nextVersion({ record }), known.newest.version + 1) };
}
