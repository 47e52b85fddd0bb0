import type { Member } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { initialCluster } from '../../membership/steps.ts';
import { AGAIN, type Reconciler, type ReconcilerStatus } from '../reconciler/reconciler.ts';
import { settleAbandonedJoin } from '../rollout/lock.ts';
import { auditOwn } from '../state/audit/queue.ts';
import { HEALTH } from '../state/cluster.ts';
import type { MasterRecord } from '../state/directory.ts';
import { RECIPIENTS } from '../state/keys/rotation.ts';
import { type RunningMaster, updateRecord } from '../state/master.ts';
import { REGISTRATIONS, registrationOf } from '../state/registration.ts';
import { commit, fetchRecords } from '../state/store.ts';

/** Records the other masters' URLs, and undoes an abandoned join. */
export function membersReconciler(master: RunningMaster): Reconciler {
  const { kv, machine, logger } = master;
  const reconcile = async (): Promise<unknown> => {
    const { peerUrl, peers: before } = master.record;
    const { members } = await kv.memberList({ linearizable: false }, CALL);
    const { others, peers } = describePeers(members, peerUrl);
    // This also covers changes that other tools, such as etcdctl, make in the store.
    if (before !== undefined && before !== peers)
      await auditOwn(master, { verb: 'put', path: 'masters', details: { before, after: peers } });
    await updateRecord(master, { others, peers });
    if (!members.some(({ isLearner }) => isLearner)) return undefined;
    const abandoned = await settleAbandonedJoin(kv, peerUrl, machine.clock);
    if (abandoned !== undefined) logger.warn({ peerUrl: abandoned }, 'undid the join of a master that stopped');
    return AGAIN;
  };
  return { name: 'members', inputs: { members: true }, isExclusive: true, reconcile };
}

function describePeers(members: readonly Member[], peerUrl: string): Required<Pick<MasterRecord, 'others' | 'peers'>> {
  const voters = members.filter(({ name, isLearner }) => !isLearner && name !== '');
  return {
    others: voters.filter(({ peerURLs }) => !peerURLs.includes(peerUrl)).flatMap(({ clientURLs }) => clientURLs),
    peers: initialCluster(voters, 0n, ''),
  };
}

/** Reports the master's addresses, its process and its health. */
export function reportReconciler(master: RunningMaster, statusOf: () => readonly ReconcilerStatus[]): Reconciler {
  const {
    kv,
    server,
    recipient: { publicKey: recipient },
  } = master;
  const records = [REGISTRATIONS, RECIPIENTS, HEALTH];
  const local = () => {
    const failing = Object.fromEntries(
      statusOf().flatMap(({ name, error }) => (error === undefined ? [] : [[name, error]])),
    );
    return [registrationOf(master.record), recipient, { ...server.readiness, recipient, failing }] as const;
  };
  const reconcile = async (): Promise<void> => {
    const { peerUrl } = master.record;
    const stored = await fetchRecords(kv, records, { serializable: true });
    const [registration, , health] = local();
    if (JSON.stringify(records.map((record) => record.in(stored, peerUrl))) === JSON.stringify(local())) return;
    await commit(kv, [
      REGISTRATIONS.put(registration, peerUrl),
      RECIPIENTS.put(recipient, peerUrl),
      HEALTH.put(health, peerUrl),
    ]);
  };
  return { name: 'report', inputs: { records, local }, reconcile };
}
