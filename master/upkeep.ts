import { StoreError } from '../base/store-error.ts';
import type { KvClient } from '../client/kv-client.ts';
import { nodeClock } from '../io/node/clock.ts';
import type { MasterApiServer } from './api-server.ts';
import { auditOwn, recordQueued } from './audit/queue.ts';
import { MASTER_LIMITS } from './limits.ts';
import { settleAbandonedJoin, tryJoinLock } from './membership/lock.ts';
import { initialCluster } from './membership/steps.ts';
import { readAuthorities } from './pki/authorities.ts';
import { currentStage, readRotation, reportInUse, reportRecipient } from './pki/rotation.ts';
import { createRecipient, type Recipient } from './pki/sealing.ts';
import { type Master, updateRecord } from './voter.ts';

interface Parts {
  readonly kv: KvClient;
  readonly server: MasterApiServer;
}

/**
 * Periodically records the other masters' URLs, undoes an abandoned join, follows a rotation of the shared keys and
 * records queued audit events. An idle round reads only the member's memory and the directory's listing. The returned
 * function stops it; a round in progress ends when the member stops.
 */
export function startUpkeep(master: Master, parts: Parts): () => void {
  const recipient = createRecipient();
  const stopFollowing = repeat(master, 'cannot follow the members or the keys of the cluster', async () => {
    await followMembers(master, parts.kv);
    await followRotation(master, parts, recipient);
  });
  // Separate, so that a slow audit webhook does not delay a rotation.
  const stopRecording = repeat(master, 'cannot record the audit events of commands', () =>
    recordQueued(master, parts.kv, () => parts.server.audit),
  );
  return () => {
    stopFollowing();
    stopRecording();
  };
}

function repeat(master: Master, failure: string, work: () => Promise<void>): () => void {
  let isBusy = false;
  let reported = '';
  const round = async (): Promise<void> => {
    isBusy = true;
    try {
      await work();
    } catch (error) {
      // The member reports the store's problems itself.
      const level = error instanceof StoreError || String(error) === reported ? 'debug' : 'warn';
      master.logger[level]({ err: error }, failure);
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
  const { peerUrl, peers: before } = master.record;
  const { members } = await kv.memberList({ linearizable: false });
  const voters = members.filter(({ name, isLearner }) => !isLearner && name !== '');
  const peers = initialCluster(voters, 0n, '');
  // This also covers changes that other tools, such as etcdctl, make in the store.
  if (before !== undefined && before !== peers)
    await auditOwn(master, { verb: 'put', path: 'masters', details: { before, after: peers } });
  await updateRecord(master, {
    others: voters.filter(({ peerURLs }) => !peerURLs.includes(peerUrl)).flatMap(({ clientURLs }) => clientURLs),
    peers,
  });
  if (!members.some(({ isLearner }) => isLearner)) return;
  const abandoned = await settleAbandonedJoin(kv, peerUrl, nodeClock);
  if (abandoned !== undefined) master.logger.warn({ peerUrl: abandoned }, 'undid the join of a master that stopped');
}

async function followRotation(master: Master, { kv, server }: Parts, recipient: Recipient): Promise<void> {
  const { paths, record, logger } = master;
  const { rotation: seen, inUse, recipients } = await readRotation(kv, { serializable: true });
  if (recipients.get(record.peerUrl) !== recipient.publicKey)
    await reportRecipient(kv, record.peerUrl, recipient.publicKey);
  if (seen === undefined) return;
  if (seen.digests[seen.stage] !== server.digest) {
    // A master that cannot open the stage fails here, and does not take the lock in every round.
    currentStage(seen, readAuthorities(paths), recipient);
    // The lock keeps all other API servers up while this one restarts.
    const lock = await tryJoinLock(kv, record.peerUrl, nodeClock);
    if ('holder' in lock) return;
    try {
      const { rotation } = await readRotation(kv);
      if (rotation === undefined || rotation.digests[rotation.stage] === server.digest) return;
      const authorities = currentStage(rotation, readAuthorities(paths), recipient);
      logger.info({ step: rotation.stage + 1 }, 'restarting the API server with rotated keys');
      await server.restartWith(authorities);
      if (server.digest === rotation.digests[rotation.stage])
        await auditOwn(master, { verb: 'put', path: 'authorities', details: { step: String(rotation.stage + 1) } });
    } finally {
      await lock.release();
    }
  }
  if (inUse.get(record.peerUrl) !== server.digest) await reportInUse(kv, record.peerUrl, server.digest);
}
