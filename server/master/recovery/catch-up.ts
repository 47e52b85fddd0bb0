/** Finishes on running masters what the beginning of their generation had to leave. */

import { join } from 'node:path';
import type { Timeline } from '../../../backup/archive.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { OpenMember } from '../../member/open.ts';
import { rotateAuthorities } from '../keys/rotate.ts';
import type { Reconciler } from '../reconciler/reconciler.ts';
import type { LocalSettings } from '../settings/local.ts';
import { writeChecked } from '../state/checked-files.ts';
import { readState } from '../state/cluster.ts';
import { writerOf } from '../state/generation/generation.ts';
import { type Authorities, readAuthorities, readSealKey } from '../state/keys/authorities.ts';
import { signersOf, successionOf } from '../state/keys/succession.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import type { Master } from '../state/master.ts';
import { REVOCATIONS, REVOKED_FILE } from '../state/revocations.ts';
import { nextVersion, openRecord, writeVersions } from '../state/settings/record.ts';
import { type ClusterSettings, textIn, type UncheckedArchive } from '../state/settings/values.ts';
import { commit, type Records } from '../state/store.ts';
import { retireTokens } from './commit.ts';
import { combine, type Evidence } from './evidence.ts';
import { askArchive } from './gather.ts';
import { RECOVERY_LIMITS } from './limits.ts';
import { findMissingKeys, storedGeneration } from './plan.ts';
import { readerOf, readRecords } from './point.ts';
import { findDeletedTokens, findRevocations, newestKeys } from './trust.ts';

/** Applies what the archives have that the plan of this generation could not check. */
export function catchUpReconciler(
  master: Master,
  { member, local }: { readonly member: OpenMember; readonly local: LocalSettings },
): Reconciler {
  let settledVersion: number | undefined;
  const reconcile = async (): Promise<void> => {
    const settings = local.copy;
    if (settings.version === settledVersion) return;
    const outcomes: CatchUp[] = [];
    for (const named of settings.unchecked ?? []) outcomes.push(await catchUp(master, member, { named, settings }));
    // Only new settings bring another archive or key.
    if (!outcomes.includes('retry')) settledVersion = settings.version;
  };
  const { catchUpMs: everyMs, catchUpRetryMs: maxBackoffMs } = RECOVERY_LIMITS;
  return { name: 'archive-catch-up', inputs: { local: () => local.copy.version, everyMs }, maxBackoffMs, reconcile };
}

type CatchUp = 'done' | 'lacks-key' | 'retry';

/**
 * Applies the trust in an archive that the plan could not check, and then forgets it.
 * Errors: StoreError; ExitError.
 */
async function catchUp(
  master: Master,
  member: OpenMember,
  { named, settings }: { readonly named: UncheckedArchive; readonly settings: ClusterSettings },
): Promise<CatchUp> {
  const { machine, logger } = master;
  const url = textIn(named.values, 'backup-url');
  const records = await readRecords(readerOf(member.kv));
  const writer = writerOf(storedGeneration(records));
  // The operator may have corrected the key since.
  const values = url === textIn(settings.values, 'backup-url') ? settings.values : named.values;
  const belongsTo = ({ id }: Timeline): boolean => id === writer?.parent;
  const query = { records, sealKey: readSealKey(machine), writer: writer?.id, belongsTo };
  const timeoutMs = RECOVERY_LIMITS.catchUpEvidenceMs;
  const evidence = combine([await askArchive({ ...named, values }, query, { host: machine, timeoutMs })]);
  const isRead = evidence.unchecked.length === 0;
  if ((isRead || evidence.lacksKey) && !(await applyTrust(master, member, { records, evidence }))) return 'retry';
  if (!isRead && machine.clock.wallMs() < named.sinceMs + RECOVERY_LIMITS.catchUpEndMs)
    return evidence.lacksKey ? 'lacks-key' : 'retry';
  if (!(await forget(master, member.kv, { url, evidence }))) return 'retry';
  if (isRead) logger.info({}, 'checked the archive that the recovery could not reach');
  else logger.warn({}, 'gave up on an archive that the recovery could not check');
  return 'done';
}

/** Reports whether nothing is left to do. Only the leader rotates the CAs. */
async function applyTrust(
  master: Master,
  { kv, backup }: OpenMember,
  { records, evidence }: { readonly records: Records; readonly evidence: Evidence },
): Promise<boolean> {
  const { machine, logger } = master;
  const added = findRevocations(records, evidence, machine.clock.wallMs());
  if (added.length > 0) {
    const revocations = [...(REVOCATIONS.in(records) ?? []), ...added];
    if (!(await commit(kv, [REVOCATIONS.put(revocations)], { when: [REVOCATIONS.unchangedIn(records)] }))) return false;
    await writeChecked(join(machine.pki, REVOKED_FILE), { revocations }, machine.disk);
    logger.warn({ revocations: added.length }, 'added revocations from the archive');
  }
  await retireTokens(kv, findDeletedTokens(records, evidence));
  const own = { place: machine.pki, authorities: readAuthorities(machine) };
  const step = nextRotationStep(own.authorities, newestKeys(own, new Map(), evidence).authorities);
  if (step === undefined) {
    for (const warning of [...evidence.warnings, ...findMissingKeys(own, evidence)]) logger.warn({}, warning);
    return true;
  }
  if (!backup.isLeader) return false;
  logger.warn({}, "the archive has replaced this cluster's CAs; rotating to the new ones");
  const say = (line: string): void => logger.info({}, line);
  await rotateAuthorities(machine, { ...step, timeoutMs: MASTER_LIMITS.joinMs, say });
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
  { machine }: Master,
  kv: KvClient,
  { url, evidence }: { readonly url: string; readonly evidence: Evidence },
): Promise<boolean> {
  const [seen, sealKey] = [await readState(kv), readSealKey(machine)];
  const { current, change } = openRecord(seen.record, sealKey) ?? {};
  if (current?.unchecked === undefined || change !== undefined) return false;
  const left = current.unchecked.filter(({ values }) => textIn(values, 'backup-url') !== url);
  // A later restore takes the highest version for the newest.
  const version = Math.max(nextVersion(seen), ...evidence.files.map(({ settings }) => (settings?.version ?? 0) + 1));
  const next = { ...current, version, unchecked: left.length > 0 ? left : undefined };
  return writeVersions(kv, { current: next }, { seen, sealKey });
}
