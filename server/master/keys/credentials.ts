import { createPublicKey } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writeKubeconfig } from '../../../client/kube/kubeconfig-writer.ts';
import { frontProxyOf } from '../../../pki/front-proxy.ts';
import { ADMIN, SERVING_HOSTS } from '../../../pki/store.ts';
import type { ClusterKeys } from '../../apiserver/credentials.ts';
import type { MasterPaths } from '../directory.ts';
import { type Leaf, readPair } from './leaves.ts';

/** The common name of the API servers' certificates. No certificate that a node can request has it. */
export const API_SERVER_NAME = 'kube-apiserver';
/** The common name of the members' certificates. The peer port accepts no other. */
export const MEMBER_NAME = 'keelson-member';

/** Returns the certificates of a master. `apiHosts` and `storeHosts` are added to the names of the loopback address. */
export function masterLeaves(
  { pki }: MasterPaths,
  hosts: { readonly apiHosts: readonly string[]; readonly storeHosts: readonly string[] },
): readonly Leaf[] {
  const of = (name: string, ca: string): Omit<Leaf, 'subject'> => ({
    path: join(pki, name),
    caPath: join(pki, ca),
    ...(ca === 'ca' ? { chainFile: join(pki, 'ca-chain.crt') } : {}),
  });
  const apiHosts = [...new Set([...SERVING_HOSTS, ...hosts.apiHosts])];
  const storeHosts = [...new Set(['127.0.0.1', '::1', 'localhost', ...hosts.storeHosts])];
  return [
    { ...of('apiserver', 'ca'), subject: { commonName: API_SERVER_NAME }, hosts: apiHosts },
    { ...of('admin', 'ca'), subject: ADMIN },
    { ...of('kubelet-client', 'ca'), subject: { ...ADMIN, commonName: 'kube-apiserver-kubelet-client' } },
    { ...of('store-server', 'store-ca'), subject: { commonName: MEMBER_NAME }, hosts: storeHosts },
    { ...of('store-peer', 'store-ca'), subject: { commonName: MEMBER_NAME } },
    // The user that exists in every store with authentication.
    { ...of('store-client', 'store-ca'), subject: { commonName: 'root' } },
  ];
}

/** Returns the keys of the master's API server. */
export async function clusterKeys({ pki }: MasterPaths): Promise<ClusterKeys> {
  const [ca, admin, frontProxy, serviceAccountKeyPem] = await Promise.all([
    readPair(join(pki, 'ca')),
    readPair(join(pki, 'admin')),
    readPair(join(pki, 'front-proxy-ca')),
    readFile(join(pki, 'sa.key'), 'utf8'),
  ]);
  const publicPem = createPublicKey(serviceAccountKeyPem).export({ type: 'spki', format: 'pem' }).toString();
  return {
    pki: { ca, admin, serviceAccountKeyPem, serviceAccountPublicPem: publicPem },
    frontProxy: () => frontProxyOf(frontProxy),
  };
}

/** Writes the administrator's kubeconfig. */
export async function writeAdminKubeconfig(
  { pki, kubeconfig }: Pick<MasterPaths, 'pki' | 'kubeconfig'>,
  server: string,
): Promise<void> {
  const [caPem, admin] = await Promise.all([readFile(join(pki, 'ca.crt'), 'utf8'), readPair(join(pki, 'admin'))]);
  await writeKubeconfig(kubeconfig, server, caPem, admin);
}
