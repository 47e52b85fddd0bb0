import { X509Certificate } from 'node:crypto';
import { messageOf } from '../../../base/error-message.ts';
import { pemBlocks } from '../../../base/pem.ts';
import { createFailure } from '../../../config/usage-error.ts';
import type { Reconciler } from '../reconciler/reconciler.ts';
import { ROLLOUTS } from '../rollout/kinds.ts';
import { apiOf, editConfigMap } from '../state/admin-api.ts';
import { type ClusterState, readCluster } from '../state/cluster.ts';
import { editClusterInfo } from '../state/cluster-info.ts';
import type { MasterMachine } from '../state/directory.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import { KEYS_IN_USE, ROTATION, UNPUBLISHED_CAS } from '../state/keys/rotation.ts';
import type { RunningMaster } from '../state/master.ts';
import { commit } from '../state/store.ts';

/** The subjects that `createAuthorities` and kubeadm give to the CAs that are published. */
const OWN_SUBJECT = /^CN=(?:keelson-(?:front-proxy-)?ca(?:-\d+)?|kubernetes|front-proxy-ca)$/;

/** The name of the reconciler, whose failure ends a command's wait. */
export const PUBLISHING_RECONCILER = 'published-cas';

/** Updates the ConfigMaps that publish the cluster's CAs, after a rotation's step or a recovery. */
export function publishingReconciler({ machine, kv, server }: RunningMaster): Reconciler {
  const isDue = (state: ClusterState): boolean =>
    server.isUp &&
    server.readiness.problem === undefined &&
    UNPUBLISHED_CAS.in(state.records) !== undefined &&
    !ROLLOUTS.keys.isUnderway(state);
  const reconcile = async (): Promise<void> => {
    const state = await readCluster(kv, { serializable: true });
    if (!isDue(state)) return;
    await publishCas(machine).catch((cause: unknown) => {
      throw createFailure(`they are not published: ${messageOf(cause)}`, { cause });
    });
    await commit(kv, [UNPUBLISHED_CAS.delete()], { when: [UNPUBLISHED_CAS.unchangedIn(state.records)] });
  };
  const local = () => [server.isUp, server.readiness];
  return {
    name: PUBLISHING_RECONCILER,
    inputs: { records: [UNPUBLISHED_CAS, ROTATION, KEYS_IN_USE], members: true, local },
    reconcile,
  };
}

/**
 * Writes the current CAs into the ConfigMaps that publish them. API servers only add CAs to
 * extension-apiserver-authentication, so aggregated servers would otherwise trust a replaced CA forever. The files are
 * read after each object, so that a slow master does not undo a later publication.
 */
async function publishCas(machine: MasterMachine): Promise<void> {
  await editClusterInfo(machine, (kubeconfig) =>
    kubeconfig?.replace(
      /(?<=certificate-authority-data: )\S+/,
      Buffer.from(readAuthorities(machine)['ca.crt']).toString('base64'),
    ),
  );
  await editConfigMap(apiOf(machine), 'kube-system/extension-apiserver-authentication', (data) => {
    const { 'ca.crt': ca, 'front-proxy-ca.crt': frontProxyCa } = readAuthorities(machine);
    const isTrusted = (pem: string): boolean =>
      (ca + frontProxyCa).includes(pem) || !OWN_SUBJECT.test(new X509Certificate(pem).subject);
    const trusted = (bundle: string): string =>
      [...new Set(pemBlocks(bundle).map(({ pem }) => pem))].filter(isTrusted).join('');
    return Object.fromEntries(
      Object.entries(data).map(([key, text]) => [key, key.endsWith('-ca-file') ? trusted(text) : text]),
    );
  });
}
