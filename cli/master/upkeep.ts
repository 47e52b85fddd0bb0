import type { KvClient } from '../../client/kv-client.ts';
import { initialCluster } from '../run/cluster-steps.ts';
import { settleAbandonedJoin } from './join-lock.ts';
import { MASTER_LIMITS } from './limits.ts';
import { type Master, updateRecord } from './member.ts';

/**
 * Periodically removes the learner of an abandoned join, and records the other masters' URLs for the commands that
 * manage the cluster. The returned function stops it; a round under way ends when `kv` is closed.
 */
export function startUpkeep(master: Master, kv: KvClient): () => void {
  const { logger } = master;
  let isBusy = false;
  const round = async (): Promise<void> => {
    const { peerUrl } = master.record;
    const { members } = await kv.memberList({ linearizable: false });
    const others = members.filter(({ peerURLs, isLearner }) => !isLearner && !peerURLs.includes(peerUrl));
    const voters = members.filter(({ name, isLearner }) => !isLearner && name !== '');
    await updateRecord(master, {
      others: others.flatMap(({ clientURLs }) => clientURLs),
      peers: initialCluster(voters, 0n, ''),
    });
    if (!members.some(({ isLearner }) => isLearner)) return;
    const abandoned = await settleAbandonedJoin(kv, peerUrl);
    if (abandoned !== undefined) logger.warn({ peerUrl: abandoned }, 'undid the join of a master that stopped');
  };
  const timer = setInterval(() => {
    if (isBusy) return;
    isBusy = true;
    void round()
      .catch((error: unknown) => logger.debug({ err: error }, 'cannot check the members'))
      .finally(() => {
        isBusy = false;
      });
  }, MASTER_LIMITS.upkeepMs).unref();
  return () => clearInterval(timer);
}
