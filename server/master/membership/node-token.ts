import { randomInt } from 'node:crypto';
import {
  BOOTSTRAP_TOKEN_TYPE,
  type BootstrapToken,
  bootstrapTokenOf,
  signedClusterInfo,
} from '../../../apiserver/api/core/bootstrap-token.ts';
import type { ConfigMap } from '../../../apiserver/api/core/config-map.ts';
import type { Secret } from '../../../apiserver/api/core/secret.ts';
import { yaml } from '../../../apiserver/scheme/yaml-library.ts';
import { controlPlaneUrl, kubeadmObjects, NODE_TOKEN_GROUP, withPodSubnet } from '../../kubeadm/objects.ts';
import { apiOf, CONFLICT, editConfigMap, NOT_FOUND } from '../state/admin-api.ts';
import { type MasterPaths, requireRecord } from '../state/directory.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import { readCopy } from '../state/settings/copy.ts';
import { releaseIn } from '../state/settings/release.ts';
import { textIn } from '../state/settings/values.ts';
import { caHashOf } from '../state/token.ts';

const KUBEADM_CONFIG = '/api/v1/namespaces/kube-system/configmaps/kubeadm-config';
const SECRETS = '/api/v1/namespaces/kube-system/secrets';
const TOKENS = `${SECRETS}?fieldSelector=type%3D${BOOTSTRAP_TOKEN_TYPE}`;

/**
 * Creates the objects that `kubeadm join` needs besides a token. Objects that exist keep their contents, except
 * for the Pod network. Errors: UsageError, ExitError.
 */
export async function prepareForNodes(paths: MasterPaths): Promise<void> {
  const api = apiOf(paths);
  const { shared, apiUrl } = requireRecord(paths);
  const values = readCopy(paths)?.settings?.values ?? {};
  const podSubnet = textIn(values, 'cluster-cidr');
  for (const [collection, body] of kubeadmObjects(
    shared['service-cluster-ip-range'] ?? '',
    podSubnet,
    releaseIn(values),
  ))
    await api('POST', collection, { body, tolerated: CONFLICT });
  const body = { metadata: { name: 'cluster-info' }, data: { kubeconfig: publicKubeconfig(paths, apiUrl) } };
  await api('POST', '/api/v1/namespaces/kube-public/configmaps', { body, tolerated: CONFLICT });
  await publishPodNetwork(paths, podSubnet);
}

/** Writes the Pod network, if there is one, into kubeadm-config for network plugins. Errors: UsageError, ExitError. */
export async function publishPodNetwork(paths: MasterPaths, podSubnet: string): Promise<void> {
  if (podSubnet === '') return;
  await editConfigMap(apiOf(paths), 'kube-system/kubeadm-config', (data) => {
    const text = data['ClusterConfiguration'];
    return text === undefined ? data : { ...data, ClusterConfiguration: withPodSubnet(text, podSubnet) };
  });
}

/**
 * Creates a bootstrap token, and publishes the address for nodes: `server`, or else kubeadm's control plane endpoint,
 * or else this master's. Errors: UsageError, ExitError.
 */
export async function createNodeToken(
  paths: MasterPaths,
  { server: given, expires }: { readonly server: string | undefined; readonly expires: string },
): Promise<{ readonly id: string; readonly token: string; readonly command: string }> {
  const { apiUrl, adoption } = requireRecord(paths);
  // An adopted cluster lacks one of kubeadm's bindings only on purpose, such as to approve nodes by hand.
  if (adoption === undefined) await prepareForNodes(paths);
  const config = await apiOf(paths)<ConfigMap>('GET', KUBEADM_CONFIG, { tolerated: NOT_FOUND });
  const server = given ?? controlPlaneUrl(config?.data?.['ClusterConfiguration'] ?? '', apiUrl);
  const [id, secret] = [randomText(6), randomText(16)];
  const stringData = {
    'token-id': id,
    'token-secret': secret,
    expiration: expires.replace(/\.\d+Z$/, 'Z'),
    'usage-bootstrap-authentication': 'true',
    'usage-bootstrap-signing': 'true',
    'auth-extra-groups': NODE_TOKEN_GROUP,
  };
  const body = { metadata: { name: `bootstrap-token-${id}` }, type: BOOTSTRAP_TOKEN_TYPE, stringData };
  await apiOf(paths)('POST', SECRETS, { body });
  await editClusterInfo(paths, () => publicKubeconfig(paths, server));
  const token = `${id}.${secret}`;
  const host = server.replace('https://', '');
  const pin = `--discovery-token-ca-cert-hash sha256:${caHashOf(readAuthorities(paths)['ca.crt'])}`;
  return { id, token, command: `kubeadm join ${host.includes('[') ? `'${host}'` : host} --token ${token} ${pin}` };
}

/** Returns all bootstrap tokens. They are unrelated to the tokens of masters. Errors: UsageError, ExitError. */
export async function listNodeTokens(paths: MasterPaths): Promise<readonly BootstrapToken[]> {
  const list = await apiOf(paths)<{ readonly items: readonly Secret[] }>('GET', TOKENS);
  return (list?.items ?? []).flatMap((secret) => bootstrapTokenOf(secret) ?? []);
}

/** Deletes a token and reports whether it existed. Errors: UsageError, ExitError. */
export async function deleteNodeToken(paths: MasterPaths, id: string): Promise<boolean> {
  const deleted = await apiOf(paths)('DELETE', `${SECRETS}/bootstrap-token-${id}`, { tolerated: NOT_FOUND });
  await editClusterInfo(paths, (kubeconfig) => kubeconfig);
  return deleted !== undefined;
}

/** Deletes all bootstrap tokens, including malformed ones. Errors: UsageError, ExitError. */
export async function deleteNodeTokens(paths: MasterPaths): Promise<void> {
  await apiOf(paths)('DELETE', TOKENS);
}

/**
 * Changes the kubeconfig in cluster-info and signs it. The bootstrap signer would do that too, but a moment later, and
 * not at all while it is switched off or paused. Errors: UsageError, ExitError.
 */
export function editClusterInfo(
  paths: MasterPaths,
  edit: (kubeconfig: string | undefined) => string | undefined,
): Promise<void> {
  return editConfigMap(apiOf(paths), 'kube-public/cluster-info', async (data) => {
    const kubeconfig = edit(data['kubeconfig']);
    if (kubeconfig === undefined) return data;
    return signedClusterInfo({ ...data, kubeconfig }, { tokens: await listNodeTokens(paths), nowMs: Date.now() });
  });
}

function publicKubeconfig(paths: MasterPaths, server: string): string {
  const ca = Buffer.from(readAuthorities(paths)['ca.crt']).toString('base64');
  const clusters = [{ name: '', cluster: { server, 'certificate-authority-data': ca } }];
  return yaml().stringify({ apiVersion: 'v1', kind: 'Config', clusters }, { lineWidth: 0 });
}

const randomText = (length: number): string => Array.from({ length }, () => randomInt(36).toString(36)).join('');
