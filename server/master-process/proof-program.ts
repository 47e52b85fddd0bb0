import { S3_LIMITS } from '../../backup/limits.ts';
import { messageOf } from '../../base/error-message.ts';
import { sizeText } from '../../base/size-text.ts';
import { requiredArchive } from '../../config/backup-command-options.ts';
import { Settings } from '../../config/settings.ts';
import { openArchive } from '../../history/archive/open.ts';
import { REQUESTS } from '../../history/archive/requests.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { freeDiskBytes } from '../../io/node/free-space.ts';
import { collectGarbage, memoryLimitBytes } from '../../io/node/memory.ts';
import { sleep } from '../../io/timers.ts';
import { drillArchive } from '../backup/drill.ts';
import { PROOF_LIMITS } from '../master/backup/limits.ts';
import type { ProofAssignment } from '../master/backup/reconcilers.ts';
import type { Verdict } from '../master/backup/records.ts';
import { evaluateDrill } from '../master/backup/verdict.ts';
import { attachToParent } from '../process/part-process.ts';
import { noteFinished } from '../process/started.ts';

/** The response, after which the master kills the process. */
export type Report = Verdict | { readonly obstacle: string };

/** Runs one drill for the parent process. */
export function main(): void {
  attachToParent('backup proof', { oom: 'first' });
  const send = (report: Report): void => {
    if ('ok' in report) noteFinished();
    process.send?.({ report, requests: REQUESTS });
  };
  process.once('message', (assignment: ProofAssignment) =>
    Promise.race([enforceBudget(assignment), prove(assignment)]).then(send, (error: unknown) =>
      send({ obstacle: messageOf(error) }),
    ),
  );
}

async function prove({ settings, root, directory, goal }: ProofAssignment): Promise<Verdict> {
  const named = requiredArchive(Settings.fromJSON(settings));
  if (named.target.type === 'file' && `${named.target.path}/`.startsWith(`${root}/`))
    return { ok: false, isDamage: false, problem: `the archive is inside ${root}, and is lost with that directory` };
  const archive = openArchive(named, { attempts: S3_LIMITS.commandAttempts });
  const options = { timeline: goal.timeline, directory, skipsForecast: true };
  // An operator who sees the proof may discard the earlier keys.
  return evaluateDrill(drillArchive(archive.withFirstKey(), { ...options, target: { type: 'latest' } }), goal);
}

/** Rejects as soon as this process takes memory or disk space that the master needs. */
async function enforceBudget({ root }: ProofAssignment): Promise<never> {
  const { memoryShare, leastMemoryBytes, freeDiskBytes: reserveBytes, pollMs } = PROOF_LIMITS;
  const budgetBytes = Math.max(leastMemoryBytes, memoryShare * memoryLimitBytes());
  for (; ; await sleep(nodeClock, pollMs)) {
    if (process.memoryUsage.rss() > budgetBytes) collectGarbage();
    if (process.memoryUsage.rss() > budgetBytes)
      throw new Error(`it needs more than ${sizeText(budgetBytes)} of memory`);
    if ((await freeDiskBytes(root)) < reserveBytes)
      throw new Error(`a copy of the store would leave less than ${sizeText(reserveBytes)} free in ${root}`);
  }
}
