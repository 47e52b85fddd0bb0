import { S3_LIMITS } from '../../backup/limits.ts';
import { messageOf } from '../../base/error-message.ts';
import { sizeText } from '../../base/size-text.ts';
import { requiredArchive } from '../../config/backup-command-options.ts';
import { Settings, type SettingsJson } from '../../config/settings.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { freeDiskBytes } from '../../io/node/free-space.ts';
import { collectGarbage, memoryLimitBytes } from '../../io/node/memory.ts';
import { sleep } from '../../io/timers.ts';
import { drillArchive } from '../archive/drill.ts';
import { openArchive } from '../archive/open.ts';
import { PROOF_LIMITS } from '../master/backup/limits.ts';
import type { Verdict } from '../master/backup/records.ts';
import { type Goal, judgeDrill } from '../master/backup/verdict.ts';
import type { MasterPaths } from '../master/state/directory.ts';
import { readCopy } from '../master/state/settings/copy.ts';
import { attachToParent } from '../process/part-process.ts';

/** The only message from a master to the process of a proof. */
export interface Assignment {
  readonly settings: SettingsJson;
  readonly paths: MasterPaths;
  /** Where the copy goes. The master removes it. */
  readonly directory: string;
  readonly goal: Goal;
}

/** The response, after which the master kills the process. */
export type Report = Verdict | { readonly obstacle: string };

/** Runs one drill for the parent process. */
export function main(): void {
  attachToParent('backup proof', { isExpendable: true });
  const send = (report: Report): unknown => process.send?.(report);
  process.once('message', (assignment: Assignment) =>
    Promise.race([enforceBudget(assignment.paths), prove(assignment)]).then(send, (error: unknown) =>
      send({ obstacle: messageOf(error) }),
    ),
  );
}

async function prove({ settings, paths, directory, goal }: Assignment): Promise<Verdict> {
  const archive = openArchive(requiredArchive(Settings.fromJSON(settings)), { attempts: S3_LIMITS.commandAttempts });
  const options = { timeline: goal.timeline, directory, cluster: readCopy(paths)?.settings };
  // An operator who sees the proof may discard the earlier keys.
  return judgeDrill(drillArchive(archive.withFirstKey(), { ...options, target: { type: 'latest' } }), goal);
}

/** Rejects as soon as this process takes memory or disk space that the master needs. */
async function enforceBudget({ root }: MasterPaths): Promise<never> {
  const { memoryShare, leastMemoryBytes, freeDiskBytes: reserveBytes, lookMs } = PROOF_LIMITS;
  const budgetBytes = Math.max(leastMemoryBytes, memoryShare * memoryLimitBytes());
  for (; ; await sleep(nodeClock, lookMs)) {
    if (process.memoryUsage.rss() > budgetBytes) collectGarbage();
    if (process.memoryUsage.rss() > budgetBytes)
      throw new Error(`it needs more than ${sizeText(budgetBytes)} of memory`);
    if ((await freeDiskBytes(root)) < reserveBytes)
      throw new Error(`a copy of the store would leave less than ${sizeText(reserveBytes)} free in ${root}`);
  }
}
