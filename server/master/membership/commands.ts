import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import { assertWell, CALL, createFailure, explainErrors, leaderAsSeenBy, remove } from '../../membership/steps.ts';
import { lockedDirectory } from '../../process/locked-directory.ts';
import { runAudited } from '../state/audit/queue.ts';
import { type MasterPaths, requireRecord, storeAccess, writeRecord } from '../state/directory.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { using } from '../state/store-client.ts';

interface RebuildOptions {
  /** The other masters, if they differ from those that this one last saw. */
  readonly endpoints?: readonly string[] | undefined;
  readonly say: (line: string) => void;
}

/**
 * Prepares a stopped master whose store is damaged or missing to join again, with its keys and under a new member ID.
 * It can be repeated after an interruption. Errors: UsageError; ExitError unless all other masters are healthy.
 */
export async function rebuildMaster(paths: MasterPaths, options: RebuildOptions): Promise<void> {
  requireRecord(paths);
  const lock = await lockedDirectory(paths.root, 'stop this master first');
  try {
    const others = await leaveCluster(paths, options);
    // The record's spare moves with the store, and may be its only intact copy.
    await writeRecord(paths, requireRecord(paths));
    // A joining master deletes its store, so the record changes last.
    if (await nodeDisk.exists(paths.store)) {
      const aside = `${paths.store}.damaged-${Date.now()}`;
      await nodeDisk.rename(paths.store, aside);
      await nodeDisk.syncDirectory(paths.root);
      options.say(`the old data is in ${aside}: delete it when you no longer need it`);
    }
    const { name } = await writeRecord(paths, { ...requireRecord(paths), state: 'joining', others });
    options.say(`start ${name} with its usual command line: it copies the data from the other masters`);
  } finally {
    await lock.release();
  }
}

/** Removes the master's member, and returns the client URLs of the other voters. */
async function leaveCluster(paths: MasterPaths, options: RebuildOptions): Promise<readonly string[]> {
  const record = requireRecord(paths);
  const { name, peerUrl } = record;
  const { endpoints = record.others, say } = options;
  if (endpoints.length === 0) throw createFailure(`${name} is the only master; restore a backup. Nothing was done`);
  const connect = (...urls: readonly string[]): KvClient =>
    connectKvClient({ ...storeAccess(paths, record), endpoints: urls });
  return using(connect(...endpoints), async (cluster) => {
    const steps = { cluster, connect, clock: nodeClock, name, peerUrl, timeoutMs: MASTER_LIMITS.callMs, say };
    const { members } = await explainErrors(
      cluster.memberList({ linearizable: true }, CALL),
      'nothing was done, because the other masters are unreachable or have no quorum (see keelson cluster recover)',
    );
    const own = members.find(({ peerURLs }) => peerURLs.includes(peerUrl));
    const others = members.filter((member) => member !== own && !member.isLearner);
    await assertWell(steps, others);
    if (own !== undefined && (await leaderAsSeenBy(steps, own)) !== undefined)
      throw createFailure(`a master runs at ${peerUrl} on another directory. Nothing was done`);
    if (own !== undefined)
      await runAudited(paths.root, { verb: 'delete', path: 'masters', details: { target: name } }, () =>
        remove(steps, own),
      );
    return others.flatMap(({ clientURLs }) => clientURLs);
  });
}
