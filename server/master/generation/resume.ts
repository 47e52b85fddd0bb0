import { UsageError } from '../../../config/usage-error.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import { unmarkRemoved } from '../../../member/start/removed.ts';
import { lockedDirectory } from '../../process/locked-directory.ts';
import { runAudited } from '../audit/queue.ts';
import { type MasterPaths, requireRecord, writeRecord } from '../directory.ts';
import { describeGeneration, FIRST, overtake } from './generation.ts';

/** Makes a stopped master succeed the generations to which it has yielded. Errors: UsageError. */
export async function resumeMaster(
  paths: MasterPaths,
  { isDryRun, say }: { readonly isDryRun: boolean; readonly say: (line: string) => void },
): Promise<void> {
  requireRecord(paths);
  const lock = await lockedDirectory(paths.root, 'stop this master first');
  try {
    const record = requireRecord(paths);
    const { generation: own = FIRST, successors = [] } = record.lineage ?? {};
    if (successors.length === 0)
      throw new UsageError(`--data-dir: no later generation has stopped ${record.name}, so there is nothing to resume`);
    const generation = overtake(own, successors, Date.now());
    const replaced = successors.map(describeGeneration).join(' and ');
    if (isDryRun) return say(`would let ${record.name} serve again, in the place of ${replaced}`);
    await runAudited(paths.root, { verb: 'post', path: 'masters/resume', details: { before: replaced } }, async () => {
      // The survivor of a recovery reports the old members as removed.
      await unmarkRemoved(nodeDisk, paths.store);
      await writeRecord(paths, { ...record, lineage: { generation } });
    });
    say(`${record.name} serves again when you start it. It now replaces ${replaced}.`);
    say('Stop the masters of that generation first: balancers will leave them, and their writes are not carried over.');
  } finally {
    await lock.release();
  }
}
