import { X509Certificate } from 'node:crypto';
import { pemBlocks } from '../../../base/pem.ts';
import { editClusterInfo } from '../membership/node-token.ts';
import { apiOf, editConfigMap } from '../state/admin-api.ts';
import type { MasterPaths } from '../state/directory.ts';
import { readAuthorities } from '../state/keys/authorities.ts';

/** The subjects that `createAuthorities` and kubeadm give to the CAs that are published. */
const OWN_SUBJECT = /^CN=(?:keelson-(?:front-proxy-)?ca(?:-\d+)?|kubernetes|front-proxy-ca)$/;

/**
 * Updates the ConfigMaps that publish the cluster's CAs after a step of a rotation. API servers only add CAs to
 * extension-apiserver-authentication, so aggregated servers would otherwise trust a replaced CA forever.
 * Errors: UsageError, ExitError.
 */
export async function publishCas(paths: MasterPaths): Promise<void> {
  const { 'ca.crt': ca, 'front-proxy-ca.crt': frontProxyCa } = readAuthorities(paths);
  await editClusterInfo(paths, (kubeconfig) =>
    kubeconfig?.replace(/(?<=certificate-authority-data: )\S+/, Buffer.from(ca).toString('base64')),
  );
  const isTrusted = (pem: string): boolean =>
    (ca + frontProxyCa).includes(pem) || !OWN_SUBJECT.test(new X509Certificate(pem).subject);
  const trusted = (bundle: string): string =>
    [...new Set(pemBlocks(bundle).map(({ pem }) => pem))].filter(isTrusted).join('');
  await editConfigMap(apiOf(paths), 'kube-system/extension-apiserver-authentication', (data) =>
    Object.fromEntries(
      Object.entries(data).map(([key, text]) => [key, key.endsWith('-ca-file') ? trusted(text) : text]),
    ),
  );
}
