/** Finishes on running masters what the beginning of their generation had to leave. */

import { join } from 'node:path';
import type { Timeline } from '../../../backup/archive.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { sleep } from '../../../io/timers.ts';
import { EMPTY_DELETE_RANGE_REQUEST, EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import type { RunningMember } from '../../member/run.ts';
import { CALL } from '../../membership/steps.ts';
import type { Parts } from '../../parts.ts';
import { publishCas } from '../keys/published-cas.ts';
import { rotateAuthorities } from '../keys/rotate-command.ts';
import { repeatTasks } from '../reconciler/reconciler.ts';
import { writeRevocations } from '../revocation/records.ts';
import type { LocalSettings } from '../settings/local.ts';
import type { Master } from '../start/voter.ts';
import { writeChecked } from '../state/checked-files.ts';
import { writerOf } from '../state/generation.ts';
import { type Authorities, readAuthorities, readSealKey } from '../state/keys/authorities.ts';
import { signersOf, successionOf } from '../state/keys/succession.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { RECORDS } from '../state/records.ts';
import { REVOKED_FILE } from '../state/revocations.ts';
import { nextVersion, openRecord, readState, writeVersions } from '../state/settings/record.ts';
import { type ClusterSettings, textIn, type UncheckedArchive } from '../state/settings/values.ts';
import { retireTokens } from './commit.ts';
import { combine, type Evidence, type Records, recordIn } from './evidence.ts';
import { askArchive } from './gather.ts';
import { RECOVERY_LIMITS } from './limits.ts';
import { findMissingKeys, storedGeneration } from './plan.ts';
import { readerOf, readRecords } from './point.ts';
import { findDeletedTokens, findRevocations, newestKeys } from './trust.ts';

/** Replaces the CAs that the restored objects publish, once. It needs the API server. Errors: ExitError; StoreError. */
export async function publishRestoredCas({ paths }: Master, kv: KvClient): Promise<void> {
  const { key } = RECORDS.unpublishedCas;
  if ((await kv.range({ ...EMPTY_RANGE_REQUEST, key, serializable: true }, CALL)).kvs.length === 0) return;
  await publishCas(paths);
  await kv.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key }, CALL);
}

/**
 * Repeats `catchUp` with the `local` settings until `parts` stop. It waits briefly for the first attempt, because a
 * master often has credentials for the archive that the command lacked.
 */
export async function startCatchUp(
  master: Master,
  { member, local, parts }: { readonly member: RunningMember; readonly local: LocalSettings; readonly parts: Parts },
): Promise<void> {
  const tried = new AbortController();
  let settledVersion: number | undefined;
  const run = async (): Promise<void> => {
    const settings = local.copy;
    if (settings.version === settledVersion) return;
    const outcomes: CatchUp[] = [];
    try {
      for (const named of settings.unchecked ?? []) outcomes.push(await catchUp(master, member, { named, settings }));
    } finally {
      tried.abort();
    }
    // Only new settings bring another archive or key.
    if (!outcomes.includes('retry')) settledVersion = settings.version;
    await sleep(nodeClock, RECOVERY_LIMITS.catchUpMs);
  };
  const task = { failure: 'cannot apply what the recovery has missed in the archive', run };
  parts.add(() => repeatTasks({ clock: nodeClock, logger: master.logger }, [task]));
  await sleep(nodeClock, RECOVERY_LIMITS.contactMs, tried.signal);
}

type CatchUp = 'done' | 'lacks-key' | 'retry';

/**
 * Applies the trust in an archive that the plan could not check, and then forgets it.
 * Errors: StoreError; ExitError.
 */
async function catchUp(
  master: Master,
  member: RunningMember,
  { named, settings }: { readonly named: UncheckedArchive; readonly settings: ClusterSettings },
): Promise<CatchUp> {
  const { paths, logger } = master;
  const url = textIn(named.values, 'backup-url');
  const records = await readRecords(readerOf(member.kv));
  const writer = writerOf(storedGeneration(records));
  // The operator may have corrected the key since.
  const values = url === textIn(settings.values, 'backup-url') ? settings.values : named.values;
  const belongsTo = ({ id }: Timeline): boolean => id === writer?.parent;
  const query = { records, sealKey: readSealKey(paths), writer: writer?.id, belongsTo };
  const timeoutMs = RECOVERY_LIMITS.catchUpEvidenceMs;
  const evidence = combine([await askArchive({ ...named, values }, query, { timeoutMs })]);
  const isRead = evidence.unchecked.length === 0;
  if ((isRead || evidence.lacksKey) && !(await applyTrust(master, member, { records, evidence }))) return 'retry';
  if (!isRead && Date.now() < named.sinceMs + RECOVERY_LIMITS.catchUpEndMs)
    return evidence.lacksKey ? 'lacks-key' : 'retry';
  if (!(await forget(master, member.kv, { url, evidence }))) return 'retry';
  if (isRead) logger.info({}, 'checked the archive that the recovery could not reach');
  else logger.warn({}, 'gave up on an archive that the recovery could not check');
  return 'done';
}

/** Reports whether nothing is left to do. Only the leader rotates the CAs. */
async function applyTrust(
  master: Master,
  { kv, backup }: RunningMember,
  { records, evidence }: { readonly records: Records; readonly evidence: Evidence },
): Promise<boolean> {
  const { paths, logger } = master;
  const added = findRevocations(records, evidence, Date.now());
  if (added.length > 0) {
    const revocations = [...(recordIn(records, 'revocations') ?? []), ...added];
    const revision = records.get(RECORDS.revocations.key)?.modRevision ?? 0;
    if ((await writeRevocations(kv, { revocations, revision })) === undefined) return false;
    await writeChecked(join(paths.pki, REVOKED_FILE), { revocations });
    logger.warn({ revocations: added.length }, 'added revocations from the archive');
  }
  await retireTokens(kv, findDeletedTokens(records, evidence));
  const own = { place: paths.pki, authorities: readAuthorities(paths) };
  const step = nextRotationStep(own.authorities, newestKeys(own, new Map(), evidence).authorities);
  if (step === undefined) {
    for (const warning of [...evidence.warnings, ...findMissingKeys(own, evidence)]) logger.warn({}, warning);
    return true;
  }
  if (!backup.isLeader) return false;
  logger.warn({}, "the archive has replaced this cluster's CAs; rotating to the new ones");
  const say = (line: string): void => logger.info({}, line);
  await rotateAuthorities(paths.root, { ...step, timeoutMs: MASTER_LIMITS.joinMs, say });
  return false;
}

/** Returns the run of `certs rotate --ca` that brings masters closer to the `newest` keys, if they are behind. */
export function nextRotationStep(
  own: Authorities,
  newest: Authorities,
): { readonly isFinal: boolean; readonly next?: Authorities } | undefined {
  const [here, there] = [successionOf(own), successionOf(newest)];
  if (here.oldestMs < here.signerMs) return here.oldestMs < there.oldestMs ? { isFinal: true } : undefined;
  if (here.signerMs >= there.signerMs) return undefined;
  return { isFinal: false, next: there.oldestMs === there.newestMs ? newest : signersOf(newest) };
}

/** Reports whether it could write the settings. */
async function forget(
  { paths }: Master,
  kv: KvClient,
  { url, evidence }: { readonly url: string; readonly evidence: Evidence },
): Promise<boolean> {
  const [seen, sealKey] = [await readState(kv), readSealKey(paths)];
  const { current, change } = openRecord(seen.record, sealKey) ?? {};
  if (current?.unchecked === undefined || change !== undefined) return false;
  const left = current.unchecked.filter(({ values }) => textIn(values, 'backup-url') !== url);
  // A later restore takes the highest version for the newest.
  const version = Math.max(nextVersion(seen), ...evidence.files.map(({ settings }) => (settings?.version ?? 0) + 1));
  const next = { ...current, version, unchecked: left.length > 0 ? left : undefined };
  return writeVersions(kv, { current: next }, { seen, sealKey });
}
