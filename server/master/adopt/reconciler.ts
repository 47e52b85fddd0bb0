import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { takeoverStatus } from '../../../takeover/control.ts';
import { createIdleTimer } from '../../host/wait.ts';
import { AGAIN, type Reconciler } from '../reconciler/reconciler.ts';
import { ROLLOUT_LIMITS } from '../rollout/limits.ts';
import { ADOPTION, ADOPTION_REPORTS, isOnEtcd, readProgress, writeStep } from '../state/adoption.ts';
import type { KubeadmRecord, MasterRecord } from '../state/directory.ts';
import { storeAccess } from '../state/directory.ts';
import { type OwnApiServer, type RunningMaster, updateRecord } from '../state/master.ts';
import { commit, unchangedSince } from '../state/store.ts';
import { stopReplaced } from './local.ts';

/** A running master, as the steps of an adoption see it. */
export interface AdoptingMaster {
  readonly kv: KvClient;
  readonly server: Pick<OwnApiServer, 'isUp' | 'stop' | 'restart'>;
  readonly record: MasterRecord;
  updateRecord(change: Partial<MasterRecord>): Promise<void>;
  /** Sets aside the manifests of the programs that the master has replaced. */
  stopReplaced(kubeadm: KubeadmRecord): Promise<void>;
}

/** Follows an adoption, and completes a `--finish` that was interrupted after the members had become the store. */
export function adoptionReconciler(master: RunningMaster): Reconciler {
  const { kv, machine, server } = master;
  const idleMsOf = createIdleTimer(machine.clock);
  const reconcile = async (): Promise<unknown> => {
    await followAdoption({ ...master, updateRecord: (change) => updateRecord(master, change), stopReplaced });
    if (master.record.adoption?.stage !== 'following') return undefined;
    const isSwitched = (await takeoverStatus(storeAccess(machine, master.record))).phase === 'switched';
    if (idleMsOf(isSwitched) < ROLLOUT_LIMITS.takeOverMs || !isSwitched) return isSwitched && AGAIN;
    const { step, revision } = await readProgress(kv);
    return isOnEtcd(step) && writeStep(kv, { stage: 'adopted' }, revision);
  };
  const inputs = { records: [ADOPTION, ADOPTION_REPORTS], local: () => [server.isUp, master.record.apiUrl] };
  return { name: 'adoption', inputs, isExclusive: true, reconcile };
}

/** Takes the current step, if there is a new one, and reports it. A crash repeats it. Errors: StoreError, DiskError. */
export async function followAdoption(master: AdoptingMaster): Promise<void> {
  const { kv, server } = master;
  const { name, apiUrl, peerUrl, kubeadm, adoption } = master.record;
  const seen = await readProgress(kv, { serializable: true });
  const isReported = seen.reports.some(
    (own) => own.peerUrl === peerUrl && own.apiUrl === apiUrl && own.revision === seen.revision,
  );
  if (seen.step === undefined || (isReported && adoption !== undefined)) return;
  // A member that replays its log passes through old steps.
  const { step, revision } = await readProgress(kv);
  if (step === undefined) return;
  if (kubeadm !== undefined && isOnEtcd(adoption) && !isOnEtcd(step)) await master.stopReplaced(kubeadm);
  await master.updateRecord({ adoption: step });
  if (step.stage === 'stopped') await server.stop();
  else if (adoption?.stage === 'stopped') await server.restart({ mustBeReady: false });
  // Until it listens, the kube-apiserver may still run.
  else if (!server.isUp) return;
  const report = ADOPTION_REPORTS.put({ name, apiUrl, peerUrl, etcdPeer: kubeadm?.etcdPeer, revision }, peerUrl);
  await commit(kv, [report], { when: [unchangedSince(ADOPTION.key, revision)] });
}
