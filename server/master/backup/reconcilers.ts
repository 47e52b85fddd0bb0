import { join } from 'node:path';
import { METRIC_PREFIX } from '../../../backup/write/status.ts';
import type { SettingsJson } from '../../../config/settings.ts';
import type { Disk } from '../../../io/interfaces.ts';
import type { MetricSample } from '../../../member/observer.ts';
import { listIfFolder } from '../../../member/start/own-files.ts';
import type { Components } from '../../components.ts';
import type { OpenMember } from '../../member/open.ts';
import { AGAIN, type Reconciler } from '../reconciler/reconciler.ts';
import type { Master } from '../state/master.ts';
import { serveBases } from './bases.ts';
import { PROOF_TIMES } from './limits.ts';
import { LocalSnapshots } from './local-snapshots.ts';
import { Prover } from './prover.ts';
import { BASE_REQUEST, PROOF, type Verdict } from './records.ts';
import type { Goal } from './verdict.ts';

/** What a drill needs. It is the only message to the drill's process. */
export interface ProofAssignment {
  readonly settings: SettingsJson;
  /** The master's directory. */
  readonly root: string;
  /** Where the copy goes. The master removes it. */
  readonly directory: string;
  readonly goal: Goal;
}

/** Tries a restore. It rejects if it reaches no verdict. */
export type RunDrill = (assignment: ProofAssignment, signal: AbortSignal) => Promise<Verdict>;

/** Lets a master prove its backup, take the bases that are requested, and save local snapshots. */
export function backupReconcilers(
  master: Master,
  { kv, backup, addMetrics }: Pick<OpenMember, 'kv' | 'backup' | 'addMetrics'>,
  { runDrill, components }: { readonly runDrill: RunDrill; readonly components: Components },
): readonly Reconciler[] {
  const { machine, logger } = master;
  const directory = join(machine.root, 'proof');
  const clean = (): Promise<void> =>
    removeDrills(machine.disk, directory).catch((err: unknown) =>
      logger.warn({ err }, 'cannot remove the copy that a proof has restored'),
    );
  // A master that was killed leaves its copy behind.
  let cleaned = clean();
  const drill = (goal: Goal, signal: AbortSignal): Promise<Verdict> => {
    const verdict = cleaned.then(() =>
      runDrill({ settings: master.settings.toJSON(), root: machine.root, directory, goal }, signal),
    );
    cleaned = verdict.then(clean, clean);
    return verdict;
  };
  const prover = new Prover({
    kv,
    clock: machine.clock,
    logger,
    name: master.record.name,
    times: PROOF_TIMES,
    drill,
    backup: () => {
      const status = backup.status();
      const intervalMs = master.settings.get('backup-proof-interval');
      return status && intervalMs > 0 ? { ...status, intervalMs } : undefined;
    },
  });
  addMetrics(() => proofMetrics(prover.status()));
  components.defer(() => {
    prover.stop();
    return cleaned;
  });
  const prove = async (): Promise<unknown> => {
    // A founder's keys and settings are incomplete.
    if (master.record.state !== 'member') return AGAIN;
    await prover.tend();
    return prover.isAtRest || AGAIN;
  };
  const snapshots = new LocalSnapshots({
    machine,
    kv,
    logger,
    // An archive without a key cannot restore the cluster, so it does not replace them.
    intervalMs: () =>
      master.record.state !== 'member' || backup.settings?.keys.length
        ? 0
        : master.settings.get('local-snapshot-interval'),
  });
  addMetrics(() => snapshots.metrics());
  return [
    snapshots,
    serveBases(kv, backup),
    {
      name: 'backup-proof',
      inputs: { records: [PROOF, BASE_REQUEST], local: () => prover.describe() },
      reconcile: prove,
    },
  ];
}

/** Returns the metrics of the last proof, or none without a status. */
export function proofMetrics(
  status:
    | { readonly isProven: boolean; readonly last: Readonly<Record<'ageMs' | 'tookMs', number>> | undefined }
    | undefined,
): readonly MetricSample[] {
  if (status === undefined) return [];
  const gauge = (name: string, value: number | undefined, help: string): readonly MetricSample[] =>
    value === undefined ? [] : [{ name: METRIC_PREFIX + name, type: 'gauge', value, help }];
  const { isProven, last } = status;
  return [
    ...gauge('proven', Number(isProven), 'Whether the last proof of the backup succeeded and is recent.'),
    ...gauge('proof_age_seconds', last && last.ageMs / 1000, 'Time since the last proof of the backup began.'),
    ...gauge('proof_duration_seconds', last && last.tookMs / 1000, 'Duration of the last proof of the backup.'),
  ];
}

/** Deletes the copies that drills have left, and their folder if it has nothing else. */
async function removeDrills(disk: Disk, directory: string): Promise<void> {
  const names = await listIfFolder(disk, directory);
  if (names === undefined) return;
  const drills = names.filter((name) => name.startsWith('keelson-drill-'));
  const paths = drills.length === names.length ? [directory] : drills.map((name) => join(directory, name));
  for (const path of paths) await disk.removeTree(path);
}
