import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { METRIC_PREFIX } from '../../../backup/write/status.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import type { MetricSample } from '../../../member/observer.ts';
import type { Assignment, Report } from '../../master-process/proof-program.ts';
import type { RunningMember } from '../../member/run.ts';
import type { Stop } from '../../parts.ts';
import { spawnPart } from '../../process/part-process.ts';
import { repeatTasks } from '../reconciler/reconciler.ts';
import type { Master } from '../start/voter.ts';
import { serveBases } from './bases.ts';
import { PROOF_LIMITS, PROOF_TIMES } from './limits.ts';
import { Prover } from './prover.ts';
import type { Verdict } from './records.ts';
import type { Goal } from './verdict.ts';

/** Lets a master prove its backup, and take the bases that are requested. */
export function startProofs(master: Master, { kv, backup, addMetrics }: RunningMember): Stop {
  const { paths, logger } = master;
  const directory = join(paths.root, 'proof');
  const clean = (): Promise<void> =>
    rm(directory, { recursive: true, force: true }).catch((err: unknown) =>
      logger.warn({ err }, 'cannot remove the copy that a proof has restored'),
    );
  // A master that was killed leaves its copy behind.
  let cleaned = clean();
  const drill = (goal: Goal, signal: AbortSignal): Promise<Verdict> => {
    const verdict = cleaned.then(() =>
      runDrill({ settings: master.settings.toJSON(), paths, directory, goal }, signal),
    );
    cleaned = verdict.then(clean, clean);
    return verdict;
  };
  const prover = new Prover({
    ...{ kv, clock: nodeClock, logger, name: master.record.name, times: PROOF_TIMES, drill },
    backup: () => {
      const [status, intervalMs] = [backup.status(), master.settings.get('backup-proof-interval')];
      return status && intervalMs > 0 ? { ...status, intervalMs } : undefined;
    },
  });
  addMetrics(() => proofMetrics(prover.status()));
  const stopTasks = repeatTasks({ clock: nodeClock, logger }, [
    { failure: 'cannot take the requested base', run: serveBases(kv, backup) },
    // A founder's keys and settings are incomplete.
    {
      failure: 'cannot prove the backup',
      run: async () => (master.record.state === 'member' ? prover.tend() : undefined),
    },
  ]);
  return () => {
    stopTasks();
    prover.stop();
    return cleaned;
  };
}

/** Runs a drill in a process of its own, because it interprets tenants' objects. Settles when that has exited. */
async function runDrill(assignment: Assignment, signal: AbortSignal): Promise<Verdict> {
  signal.throwIfAborted();
  const child = spawnPart(new URL('../../master-process/proof-main.js', import.meta.url));
  let report: Report | undefined;
  const end = (result: Report): void => {
    report ??= result;
    child.kill('SIGKILL');
  };
  child.once('message', end);
  signal.addEventListener('abort', () => end({ obstacle: 'it was stopped' }));
  const timer = setTimeout(() => end({ obstacle: 'it did not finish in time' }), PROOF_LIMITS.durationMs).unref();
  child.once('spawn', () => child.send(assignment, () => undefined));
  const [code, killedBy] = await once(child, 'exit').finally(() => clearTimeout(timer));
  if (report !== undefined && 'ok' in report) return report;
  throw new Error(report?.obstacle ?? `its process ended with ${killedBy ?? `exit code ${code}`}`);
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
    ...gauge('proven', Number(isProven), 'Whether the last trial restore succeeded and is recent.'),
    ...gauge('proof_age_seconds', last && last.ageMs / 1000, 'Time since the last trial restore began.'),
    ...gauge('proof_duration_seconds', last && last.tookMs / 1000, 'Duration of the last trial restore.'),
  ];
}
