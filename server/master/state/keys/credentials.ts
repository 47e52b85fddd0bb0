import { createPublicKey } from 'node:crypto';
import { join } from 'node:path';
import { keptKubeconfig } from '../../../../kube-client/kubeconfig-kept.ts';
import { kubeconfig } from '../../../../kube-client/kubeconfig-writer.ts';
import { frontProxyOf } from '../../../../pki/front-proxy.ts';
import { ADMIN, SERVING_HOSTS } from '../../../../pki/store.ts';
import type { ClusterKeys } from '../../../apiserver/credentials.ts';
import { loadText, writeText } from '../checked-files.ts';
import type { MasterMachine, MasterPaths } from '../directory.ts';
import { REVOKED_FILE } from '../revocations.ts';
import { readAuthorities } from './authorities.ts';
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
    ...(ca === 'ca' ? { chainFile: join(pki, 'ca-chain.crt'), revokedFile: join(pki, REVOKED_FILE) } : {}),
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
export async function clusterKeys(paths: MasterMachine): Promise<ClusterKeys> {
  const files = readAuthorities(paths);
  const ca = { certificatePem: files['ca.crt'], keyPem: files['ca.key'] };
  const frontProxy = { certificatePem: files['front-proxy-ca.crt'], keyPem: files['front-proxy-ca.key'] };
  const admin = await readPair(join(paths.pki, 'admin'), paths.disk);
  const serviceAccountKeyPem = files['sa.key'];
  const publicPem = createPublicKey(serviceAccountKeyPem).export({ type: 'spki', format: 'pem' }).toString();
  return {
    pki: { ca, admin, serviceAccountKeyPem, serviceAccountPublicPem: publicPem },
    frontProxy: () => frontProxyOf(frontProxy),
  };
}

/** Writes the administrator's kubeconfig, and keeps what its user has added. Errors: DiskError. */
export async function writeAdminKubeconfig(
  paths: Pick<MasterMachine, 'pki' | 'kubeconfig' | 'disk'>,
  server: string,
): Promise<void> {
  const { disk } = paths;
  const ca = await readPair(join(paths.pki, 'ca'), disk);
  const admin = await readPair(join(paths.pki, 'admin'), disk);
  const fresh = kubeconfig(server, ca.certificatePem, admin);
  const old = (await loadText(paths.kubeconfig, disk)) ?? fresh;
  // No useful edit changes a single character.
  const isDamaged = old.length === fresh.length && [...old].filter((char, i) => char !== fresh[i]).length === 1;
  await writeText(paths.kubeconfig, isDamaged ? fresh : keptKubeconfig(old, fresh), disk);
}
