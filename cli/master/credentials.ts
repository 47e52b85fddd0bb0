import { createPublicKey } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createCa } from '../../apiserver/pki/certificate.ts';
import { frontProxyOf } from '../../apiserver/pki/front-proxy.ts';
import { writeKubeconfig } from '../../apiserver/pki/kubeconfig.ts';
import { ADMIN, createPki, placeDirectory, SERVING_HOSTS } from '../../apiserver/pki/store.ts';
import { type Leaf, readPair } from '../certs/leaves.ts';
import { readBytes } from '../flags/files.ts';
import type { ClusterKeys } from '../run/apiserver.ts';
import type { MasterPaths } from './directory.ts';

/** The files that all masters share. Each master issues all its other files from them. */
const SHARED_FILES = [
  'ca.crt',
  'ca.key',
  'store-ca.crt',
  'store-ca.key',
  'front-proxy-ca.crt',
  'front-proxy-ca.key',
  'sa.key',
] as const;

/** The PEM text of each shared file. */
export type Authorities = Readonly<Record<(typeof SHARED_FILES)[number], string>>;

/** The common name of the API servers' certificates. No certificate that a node can request has it. */
export const API_SERVER_NAME = 'kube-apiserver';
/** The common name of the members' certificates. The peer port accepts no other. */
export const MEMBER_NAME = 'keelson-member';

/** Creates the authorities of a new cluster. The store has its own CA, so that no Kubernetes user can open it. */
export function createAuthorities(nowMs: number): Authorities {
  const { ca, serviceAccountKeyPem } = createPki(nowMs);
  const [store, frontProxy] = [createCa('keelson-store-ca', nowMs), createCa('keelson-front-proxy-ca', nowMs)];
  return {
    'ca.crt': ca.certificatePem,
    'ca.key': ca.keyPem,
    'store-ca.crt': store.certificatePem,
    'store-ca.key': store.keyPem,
    'front-proxy-ca.crt': frontProxy.certificatePem,
    'front-proxy-ca.key': frontProxy.keyPem,
    'sa.key': serviceAccountKeyPem,
  };
}

/** Writes all shared files at once, unless the directory has them already. */
export function placeAuthorities({ pki }: MasterPaths, make: () => Authorities): Promise<void> {
  return placeDirectory(pki, 'ca.crt', () => {
    const authorities = make();
    return SHARED_FILES.map((name) => [name, authorities[name]]);
  });
}

/** Errors: UsageError that names the unreadable file. */
export function readAuthorities({ pki }: MasterPaths): Authorities {
  const files = SHARED_FILES.map((name) => [name, readBytes(join(pki, name), '--data-dir').toString()]);
  return Object.fromEntries(files) as Authorities;
}

/** Returns the certificates of a master. `apiHosts` and `storeHosts` are added to the names of the loopback address. */
export function masterLeaves(
  { pki }: MasterPaths,
  hosts: { readonly apiHosts: readonly string[]; readonly storeHosts: readonly string[] },
): readonly Leaf[] {
  const of = (name: string, ca: string): Pick<Leaf, 'path' | 'caPath'> => ({
    path: join(pki, name),
    caPath: join(pki, ca),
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
