/** The kubelets' serving certificates, by which the API servers and metrics-server verify them. */

import { join } from 'node:path';
import type { ConfigMap } from '../apiserver/api/core/config-map.ts';
import type { Node } from '../apiserver/api/core/node.ts';
import { yaml } from '../apiserver/scheme/yaml-library.ts';
import { pemBlocks } from '../base/pem.ts';
import { isSignedWithin } from '../pki/verify.ts';
import { nodeHost } from '../server/host/node.ts';
import { readMasterVersion } from '../server/master/membership/client.ts';
import { apiOf, CONFLICT, editConfigMap } from '../server/master/state/admin-api.ts';
import { requireRecord } from '../server/master/state/directory.ts';
import { readCopy } from '../server/master/state/settings/copy.ts';
import { kubeletTrustOf, OWN_CA } from '../server/master/state/settings/kubelet-ca.ts';
import { servingHostsOf } from '../workloads/controllers/certificates/node-names.ts';
import { MASTER } from './join-commands.ts';
import { installCertificate, requestCertificate } from './kubelet-certificate.ts';
import { editFile } from './ledger.ts';
import type { Facts, Print } from './model.ts';
import { connectAsKubelet } from './node-api.ts';
import { DATA_DIRECTORY, NODE } from './places.ts';
import { execute } from './program.ts';
import { readIfAny } from './read.ts';
import { apiUrlsOf } from './survey.ts';

/** The assignment for `keelson config set` that makes the API servers verify kubelets. */
export const VERIFY_KUBELETS = `${OWN_CA.name}=${join(DATA_DIRECTORY, OWN_CA.value)}`;

const REQUESTS = /^[^#\n]*\bserverTLSBootstrap"?: *true/m;
const OWN_CHOICE = /^[^#\n]*(?:\bserverTLSBootstrap"?: *false|\btlsCertFile"?:|--tls-cert-file)/m;

/**
 * Makes the cluster approve serving certificates, and later nodes request them. A cluster that does not verify its
 * kubelets yet gets this only from an update, and only when all masters can approve. Errors: ExitError.
 */
export async function offerServingCertificates({ isUpdate }: { readonly isUpdate: boolean }): Promise<void> {
  const trust = kubeletTrustOf(readCopy(MASTER)?.settings?.values ?? {});
  if (trust === 'other' || (trust === 'none' && !(isUpdate && (await canAllApprove())))) return;
  const api = apiOf(MASTER);
  const apiGroup = 'rbac.authorization.k8s.io';
  const metadata = { name: 'keelson:kubelet-serving' };
  const rule = { apiGroups: ['certificates.k8s.io'], resources: ['certificatesigningrequests/selfnodeserver'] };
  const roleRef = { apiGroup, kind: 'ClusterRole', ...metadata };
  const objects = {
    clusterroles: { metadata, rules: [{ ...rule, verbs: ['create'] }] },
    clusterrolebindings: { metadata, roleRef, subjects: [{ kind: 'Group', name: 'system:nodes' }] },
  };
  for (const [plural, body] of Object.entries(objects))
    await api('POST', `/apis/${apiGroup}/v1/${plural}`, { body, tolerated: CONFLICT });
  await editConfigMap(api, 'kube-system/kubelet-config', (data) => ({
    ...data,
    kubelet: withServingRequests(data['kubelet'] ?? ''),
  }));
}

/** Reports whether no master is down or of release 0.7.0, which reports no version and has no approver. */
async function canAllApprove(): Promise<boolean> {
  const urls = apiUrlsOf(requireRecord(MASTER));
  return !(await Promise.all(urls.map((url) => readMasterVersion(nodeHost, url)))).includes(undefined);
}

/** Returns a KubeletConfiguration with `serverTLSBootstrap`, unless it is malformed or has the user's own choice. */
export function withServingRequests(configuration: string): string {
  const document = yaml().parseDocument(configuration);
  const isChosen = REQUESTS.test(configuration) || OWN_CHOICE.test(configuration);
  if (isChosen || document.errors.length > 0 || !yaml().isMap(document.contents)) return configuration;
  document.set('serverTLSBootstrap', true);
  return document.toString();
}

/** Reports whether the cluster offers a serving certificate, and the kubelet has none of the CA that signs. */
export async function lacksServingCertificate({ kubeletSettings }: Facts): Promise<boolean> {
  const flags = [NODE.kubeletFlags, '/etc/default/kubelet', '/etc/sysconfig/kubelet'].map(readIfAny);
  if (OWN_CHOICE.test([kubeletSettings, ...flags].join('\n'))) return false;
  const shared = await connectAsKubelet().read<ConfigMap>('/api/v1/namespaces/kube-system/configmaps/kubelet-config');
  if (!REQUESTS.test(shared?.data?.['kubelet'] ?? '')) return false;
  const [own, ca] = [NODE.servingCertificate, NODE.ca].map((path) => pemBlocks(readIfAny(path) ?? '')[0]?.pem);
  return !REQUESTS.test(kubeletSettings) || own === undefined || !isSignedWithin(own, ca ?? '');
}

/**
 * Obtains that certificate, and only then restarts the kubelet with it. A kubelet that waits for its own request serves
 * no logs. It renews the certificate itself, also for a new address. Errors: ExitError.
 */
export async function renewServingCertificate(name: string, print: Print): Promise<void> {
  const api = connectAsKubelet();
  const node = await api.read<Node>(`/api/v1/nodes/${name}`);
  const hosts = node === undefined ? [] : servingHostsOf(node);
  if (hosts.length === 0) return print('  the node has reported no address, so it gets no certificate yet');
  await installCertificate(NODE.servingCertificate, await requestCertificate(api, { name, hosts }, print));
  const text = withServingRequests(readIfAny(NODE.kubeletConfig) ?? '');
  await editFile({ path: NODE.kubeletConfig, pattern: /^.*$/s, text });
  await execute(['systemctl', 'restart', 'kubelet'], 'kubelet');
}
