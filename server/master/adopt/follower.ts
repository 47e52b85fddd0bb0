import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { MasterApiServer } from '../run/api-server.ts';
import { isOnEtcd, readProgress, writeReport } from '../state/adoption.ts';
import type { KubeadmRecord, MasterRecord } from '../state/directory.ts';

/** A running master, as the steps of an adoption see it. */
export interface AdoptingMaster {
  readonly kv: KvClient;
  readonly server: Pick<MasterApiServer, 'isUp' | 'stop' | 'restart'>;
  readonly record: MasterRecord;
  updateRecord(change: Partial<MasterRecord>): Promise<void>;
  /** Sets aside the manifests of the programs that the master has replaced. */
  stopReplaced(kubeadm: KubeadmRecord): Promise<void>;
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
  else if (adoption?.stage === 'stopped') await server.restart();
  // Until it listens, the kube-apiserver may still run.
  else if (!server.isUp) return;
  await writeReport(kv, { name, apiUrl, peerUrl, etcdPeer: kubeadm?.etcdPeer, revision });
}
