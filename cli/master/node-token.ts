import { createHmac, randomInt } from 'node:crypto';
import { join } from 'node:path';
import type { ConfigMap } from '../../apiserver/api/core/config-map.ts';
import type { Secret } from '../../apiserver/api/core/secret.ts';
import { yaml } from '../../apiserver/scheme/yaml-library.ts';
import { readPem } from '../flags/files.ts';
import { refused } from '../run/cluster-steps.ts';
import { readAuthorities } from './authorities.ts';
import { type MasterPaths, requireRecord } from './directory.ts';
import { exchange } from './https.ts';
import { kubeadmObjects, NODE_TOKEN_GROUP } from './kubeadm-objects.ts';
import { caHashOf } from './token.ts';

/** A bootstrap token of Kubernetes. It is a Secret, and unrelated to the tokens of masters. */
export interface NodeToken {
  readonly id: string;
  readonly secret: string;
  /** The expiry time, or Infinity if the token does not expire. */
  readonly expiresMs: number;
  readonly signs: boolean;
}

const TYPE = 'bootstrap.kubernetes.io/token';
const SECRETS = '/api/v1/namespaces/kube-system/secrets';
const PUBLIC = '/api/v1/namespaces/kube-public/configmaps';
const [NOT_FOUND, CONFLICT] = [404, 409];
/** Maximum number of attempts to write cluster-info when other commands change it concurrently. */
const MAX_ATTEMPTS = 10;

/**
 * Creates a token and the other objects that `kubeadm join` needs, and deletes expired tokens. Objects that exist keep
 * their contents.
 * Errors: UsageError, ExitError.
 */
export async function createNodeToken(
  paths: MasterPaths,
  { server, expires }: { readonly server: string; readonly expires: string },
): Promise<{ readonly id: string; readonly token: string; readonly command: string }> {
  const api = apiOf(paths);
  for (const [collection, body] of kubeadmObjects(requireRecord(paths).shared['service-cluster-ip-range'] ?? ''))
    await api('POST', collection, { body, tolerated: CONFLICT });
  for (const { id, expiresMs } of await listNodeTokens(paths))
    if (expiresMs <= Date.now()) await deleteNodeToken(paths, id);
  const [id, secret] = [randomText(6), randomText(16)];
  const stringData = {
    'token-id': id,
    'token-secret': secret,
    expiration: expires.replace(/\.\d+Z$/, 'Z'),
    'usage-bootstrap-authentication': 'true',
    'usage-bootstrap-signing': 'true',
    'auth-extra-groups': NODE_TOKEN_GROUP,
  };
  await api('POST', SECRETS, { body: { metadata: { name: `bootstrap-token-${id}` }, type: TYPE, stringData } });
  const caPem = readAuthorities(paths)['ca.crt'];
  await publishClusterInfo(paths, { server, caPem });
  const token = `${id}.${secret}`;
  const host = server.replace('https://', '');
  const pin = `--discovery-token-ca-cert-hash sha256:${caHashOf(caPem)}`;
  return { id, token, command: `kubeadm join ${host.includes('[') ? `'${host}'` : host} --token ${token} ${pin}` };
}

/** Returns all bootstrap tokens. Errors: UsageError, ExitError. */
export async function listNodeTokens(paths: MasterPaths): Promise<readonly NodeToken[]> {
  const list = await apiOf(paths)<{ readonly items: readonly Secret[] }>(
    'GET',
    `${SECRETS}?fieldSelector=type%3D${TYPE}`,
  );
  return (list?.items ?? []).flatMap(({ metadata, data }) => {
    const value = (key: string): string => Buffer.from(data?.[key] ?? '', 'base64').toString();
    const [id, expiration] = [value('token-id'), value('expiration')];
    if (metadata.name !== `bootstrap-token-${id}`) return [];
    // The API server rejects a token whose expiry it cannot read.
    const expiresMs = expiration === '' ? Number.POSITIVE_INFINITY : Date.parse(expiration) || 0;
    return [{ id, secret: value('token-secret'), expiresMs, signs: value('usage-bootstrap-signing') === 'true' }];
  });
}

/** Deletes a token and reports whether it existed. Errors: UsageError, ExitError. */
export async function deleteNodeToken(paths: MasterPaths, id: string): Promise<boolean> {
  const api = apiOf(paths);
  const deleted = await api('DELETE', `${SECRETS}/bootstrap-token-${id}`, { tolerated: NOT_FOUND });
  await api('PATCH', `${PUBLIC}/cluster-info`, { body: { data: { [signatureKey(id)]: null } }, tolerated: NOT_FOUND });
  return deleted !== undefined;
}

/** Publishes the address and the CA, signed with each token, so that a node can verify the cluster. */
async function publishClusterInfo(
  paths: MasterPaths,
  { server, caPem }: { readonly server: string; readonly caPem: string },
): Promise<void> {
  const api = apiOf(paths);
  const cluster = { server, 'certificate-authority-data': Buffer.from(caPem).toString('base64') };
  const kubeconfig = yaml().stringify(
    { apiVersion: 'v1', kind: 'Config', clusters: [{ name: '', cluster }] },
    { lineWidth: 0 },
  );
  await api('POST', PUBLIC, { body: { metadata: { name: 'cluster-info' } }, tolerated: CONFLICT });
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    const current = await api<ConfigMap>('GET', `${PUBLIC}/cluster-info`);
    const signing = (await listNodeTokens(paths)).filter(({ signs }) => signs);
    const signatures = signing.map((token) => [signatureKey(token.id), detachedSignature(kubeconfig, token)]);
    const body = { ...current, data: { kubeconfig, ...Object.fromEntries(signatures) } };
    if ((await api('PUT', `${PUBLIC}/cluster-info`, { body, tolerated: CONFLICT })) !== undefined) return;
  }
  throw refused('cannot update kube-public/cluster-info, because another program keeps changing it');
}

const signatureKey = (id: string): string => `jws-kubeconfig-${id}`;

/** Returns a JWS without its payload (RFC 7515, appendix F). kubeadm compares the text, so the header's order matters. */
function detachedSignature(content: string, { id, secret }: NodeToken): string {
  const encoded = (text: string): string => Buffer.from(text).toString('base64url');
  const header = encoded(JSON.stringify({ alg: 'HS256', kid: id }));
  return `${header}..${createHmac('sha256', secret)
    .update(`${header}.${encoded(content)}`)
    .digest('base64url')}`;
}

const randomText = (length: number): string => Array.from({ length }, () => randomInt(36).toString(36)).join('');

/** Calls the API, and returns the response; undefined for the `tolerated` status. Errors: ExitError. */
type Api = <T>(
  method: string,
  path: string,
  options?: { readonly body?: object; readonly tolerated?: number },
) => Promise<T | undefined>;

/** Returns a client for the master's own API, authenticated as the administrator. Errors: UsageError. */
function apiOf(paths: MasterPaths): Api {
  const { apiUrl } = requireRecord(paths);
  const read = (name: string): string => readPem(join(paths.pki, name), '--data-dir');
  const tls = { ca: read('ca.crt'), cert: read('admin.crt'), key: read('admin.key') };
  return async (method, path, { body, tolerated } = {}) => {
    const headers = { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' };
    const { status, text } = await exchange(
      apiUrl + path,
      { ...tls, method, headers },
      body && JSON.stringify(body),
    ).catch((error: Error) => {
      throw refused(`cannot reach the API server at ${apiUrl}: ${error.message}`);
    });
    if (status === tolerated) return undefined;
    if (status >= 300) throw refused(`${method} ${path} failed with status ${status}: ${text.slice(0, 500)}`);
    return JSON.parse(text);
  };
}
