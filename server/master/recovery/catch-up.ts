/** Finishes on running masters what the beginning of their generation had to leave. */

import { join } from 'node:path';
import type { Timeline } from '../../../backup/archive.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { consentOn } from '../../host/consent.ts';
import type { OpenMember } from '../../member/open.ts';
import { keysIn, urlIn, withKeys } from '../backup/naming.ts';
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
import type { ClusterSettings, UncheckedArchive } from '../state/settings/values.ts';
import { commit, type Records } from '../state/store.ts';
import { retireTokens } from './commit.ts';
import { combine, type Evidence } from './evidence.ts';
import { askArchive, findArchives, followDepartures, useArchive } from './gather.ts';
import { LateSettings } from './late-settings.ts';
import { deleteLateTokens } from './late-tokens.ts';
import { RECOVERY_LIMITS } from './limits.ts';
import { findMissingKeys, storedGeneration } from './plan.ts';
import { readerOf, readRecords } from './point.ts';
import { findSettings } from './settings.ts';
import { findDeletedTokens, findRevocations, newestKeys } from './trust.ts';

/** Applies what the archives have that the plan of this generation could not check. */
export function catchUpReconciler(
  master: Master,
  { member, local }: { readonly member: OpenMember; readonly local: LocalSettings },
): Reconciler {
  const late = new LateSettings(master, member.kv);
  const read = new Map<string, Evidence>();
  let settledVersion: number | undefined;
  const reconcile = async (): Promise<void> => {
    const settings = local.copy;
    if (settings.version === settledVersion) return;
    if (settings.unchecked === undefined) read.clear();
    const outcomes: CatchUp[] = [];
    const errors: unknown[] = [];
    for (const named of settings.unchecked ?? []) {
      try {
        outcomes.push(await catchUp(master, member, { named, settings, late, read }));
      } catch (error) {
        errors.push(error); // The next archive may have revocations.
      }
    }
    if (errors.length > 0) throw errors[0];
    // Only new settings bring another archive or key.
    if (!outcomes.includes('retry')) settledVersion = settings.version;
  };
  const { catchUpMs: everyMs, catchUpRetryMs: maxBackoffMs } = RECOVERY_LIMITS;
  return { name: 'archive-catch-up', inputs: { local: () => local.copy.version, everyMs }, maxBackoffMs, reconcile };
}

type CatchUp = 'done' | 'lacks-key' | 'retry';

interface Task {
  readonly named: UncheckedArchive;
  readonly settings: ClusterSettings;
  readonly late: LateSettings;
  /** The evidence of the unchecked archives that have responded, by URL. Applying it takes several runs. */
  readonly read: Map<string, Evidence>;
}

/**
 * Applies the trust and the settings in an archive that the plan could not check, and then forgets it.
 * Errors: StoreError; ExitError.
 */
async function catchUp(master: Master, member: OpenMember, task: Task): Promise<CatchUp> {
  const { machine, logger } = master;
  const { named, settings, late, read } = task;
  const url = urlIn(named.values);
  const records = await readRecords(readerOf(member.kv));
  const evidence = read.get(url) ?? (await gather(master, { kv: member.kv, records }, task));
  const isRead = evidence.unchecked.every(({ values }) => urlIn(values) !== url);
  if (isRead) read.set(url, evidence);
  if ((isRead || evidence.lacksKey) && !(await applyTrust(master, member, { records, evidence }))) return 'retry';
  if (!isRead && machine.clock.wallMs() < named.sinceMs + RECOVERY_LIMITS.catchUpEndMs)
    return evidence.lacksKey ? 'lacks-key' : 'retry';
  const seen = await readState(member.kv);
  const sealKey = readSealKey(machine);
  const { current, change } = openRecord(seen.record, sealKey) ?? {};
  if (current?.version !== settings.version || change !== undefined) return 'retry';
  if (!(await late.apply({ named, evidence, seen, current, isLeader: member.backup.isLeader }))) return 'retry';
  // A later restore takes the highest version for the newest.
  const version = Math.max(nextVersion(seen), findSettings(undefined, { local: current, evidence }).newest.version + 1);
  const further = evidence.unchecked.map((each) => ({ ...each, baseline: named.baseline }));
  const left = findArchives([...(current.unchecked ?? []), ...further]).filter(({ values }) => urlIn(values) !== url);
  const next = { ...current, version, unchecked: left.length > 0 ? left : undefined };
  if (!(await writeVersions(member.kv, { current: next }, { seen, sealKey }))) return 'retry';
  if (isRead) logger.info({}, 'checked the archive that the recovery could not reach');
  else logger.warn({}, 'gave up on an archive that the recovery could not check');
  return 'done';
}

/** Reads an archive, and those to which the cluster has moved from it. It deletes the tokens that the first has deleted. */
async function gather(
  { machine, logger }: Master,
  { kv, records }: { readonly kv: KvClient; readonly records: Records },
  { named, settings }: Task,
): Promise<Evidence> {
  const writer = writerOf(storedGeneration(records));
  const url = urlIn(named.values);
  const keys = keysIn(named.values);
  // The operator may have corrected or added the key since.
  const allKeys = keys.length === 0 ? [] : [...keys, ...keysIn(settings.values)];
  const values = url === urlIn(settings.values) ? settings.values : withKeys(url, allKeys);
  const belongsTo = ({ id }: Timeline): boolean => id === writer?.parent;
  const sealKey = readSealKey(machine);
  const query = { records, sealKey, writer: writer?.id, belongsTo, revision: named.revision };
  const options = { host: machine, timeoutMs: RECOVERY_LIMITS.catchUpEvidenceMs };
  const found = combine([{ sealKeys: [sealKey] }, await askArchive({ ...named, values }, query, options)]);
  if (found.unchecked.length > 0 && !found.lacksKey) return found;
  const { revision } = named;
  // Another copy of the cluster may lack a token that it has never had.
  const isSameGeneration = (later: Records): boolean => (storedGeneration(later).firstRevision ?? 0) <= revision;
  const timelineIds = found.histories.flatMap(({ timeline, head, values }) =>
    timeline !== undefined && revision < head.revision && isSameGeneration(values) ? timeline.id : [],
  );
  const search = { host: machine, settings, revision, timelineIds };
  const keysOfTokens = await useArchive(values, (archive) => deleteLateTokens(kv, archive, search), options);
  if (keysOfTokens.length > 0) logger.warn({ keys: keysOfTokens }, 'deleted tokens that the archive shows as deleted');
  const evidence = await followDepartures(found, query, options);
  const own = { place: machine.pki, authorities: readAuthorities(machine) };
  for (const warning of [...evidence.warnings, ...findMissingKeys(own, evidence)]) logger.warn({}, warning);
  return evidence;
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
  if (step === undefined) return true;
  if (!backup.isLeader) return false;
  logger.warn({}, "the archive has replaced this cluster's CAs; rotating to the new ones");
  const print = (line: string): void => logger.info({}, line);
  const consent = { ...consentOn(machine, 'allow-lockout'), ask: undefined };
  await rotateAuthorities(machine, { ...step, consent, isRepeated: true, timeoutMs: MASTER_LIMITS.joinMs, print });
  return false;
}

/** Returns the run of `certs rotate --ca` that brings masters closer to the `newest` keys, if they are behind. */
export function nextRotationStep(
  own: Authorities,
  newest: Authorities,
): { readonly isFinal: boolean; readonly next?: Authorities } | undefined {
  const here = successionOf(own);
  const there = successionOf(newest);
  if (here.oldestMs < here.signerMs) return here.oldestMs < there.oldestMs ? { isFinal: true } : undefined;
  if (here.signerMs >= there.signerMs) return undefined;
  return { isFinal: false, next: there.oldestMs === there.newestMs ? newest : signersOf(newest) };
}
