import { StoreError } from '../../base/store-error.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { initialCluster } from '../run/cluster-steps.ts';
import type { MasterApiServer } from './api-server.ts';
import { readAuthorities } from './authorities.ts';
import { settleAbandonedJoin, tryJoinLock } from './join-lock.ts';
import { MASTER_LIMITS } from './limits.ts';
import { type Master, updateRecord } from './member.ts';
import { currentStage, readRotation, reportInUse, reportRecipient } from './rotation.ts';
import { createRecipient, type Recipient } from './sealing.ts';

interface Parts {
  readonly kv: KvClient;
  readonly server: MasterApiServer;
}

/**
 * Periodically records the other masters' URLs, undoes an abandoned join and follows a rotation of the shared keys. An
 * idle round reads only the member's memory. The returned function stops it; a round in progress ends when the member
 * stops.
 */
export function startUpkeep(master: Master, parts: Parts): () => void {
  const recipient = createRecipient();
  let isBusy = false;
  let reported = '';
  const round = async (): Promise<void> => {
    isBusy = true;
    try {
      await followMembers(master, parts.kv);
      await followRotation(master, parts, recipient);
    } catch (error) {
      // The member reports the store's problems itself.
      const level = error instanceof StoreError || String(error) === reported ? 'debug' : 'warn';
      master.logger[level]({ err: error }, 'cannot follow the members or the keys of the cluster');
      reported = String(error);
    } finally {
      isBusy = false;
    }
  };
  const timer = setInterval(() => isBusy || round(), MASTER_LIMITS.upkeepMs).unref();
  void round();
  return () => clearInterval(timer);
}

async function followMembers(master: Master, kv: KvClient): Promise<void> {
  const { peerUrl } = master.record;
  const { members } = await kv.memberList({ linearizable: false });
  const voters = members.filter(({ name, isLearner }) => !isLearner && name !== '');
  await updateRecord(master, {
    others: voters.filter(({ peerURLs }) => !peerURLs.includes(peerUrl)).flatMap(({ clientURLs }) => clientURLs),
    peers: initialCluster(voters, 0n, ''),
  });
  if (!members.some(({ isLearner }) => isLearner)) return;
  const abandoned = await settleAbandonedJoin(kv, peerUrl);
  if (abandoned !== undefined) master.logger.warn({ peerUrl: abandoned }, 'undid the join of a master that stopped');
}

async function followRotation(
  { paths, record, logger }: Master,
  { kv, server }: Parts,
  recipient: Recipient,
): Promise<void> {
  const { rotation: seen, inUse, recipients } = await readRotation(kv, { serializable: true });
  if (recipients.get(record.peerUrl) !== recipient.publicKey)
    await reportRecipient(kv, record.peerUrl, recipient.publicKey);
  if (seen === undefined) return;
  if (seen.digests[seen.stage] !== server.digest) {
    // A master that cannot open the stage fails here, and does not take the lock in every round.
    currentStage(seen, readAuthorities(paths), recipient);
    // The lock keeps all other API servers up while this one restarts.
    const lock = await tryJoinLock(kv, record.peerUrl);
    if ('holder' in lock) return;
    try {
      const { rotation } = await readRotation(kv);
      if (rotation === undefined || rotation.digests[rotation.stage] === server.digest) return;
      const authorities = currentStage(rotation, readAuthorities(paths), recipient);
      logger.info({ step: rotation.stage + 1 }, 'restarting the API server with rotated keys');
      await server.restartWith(authorities);
    } finally {
      await lock.release();
    }
  }
  if (inUse.get(record.peerUrl) !== server.digest) await reportInUse(kv, record.peerUrl, server.digest);
}
