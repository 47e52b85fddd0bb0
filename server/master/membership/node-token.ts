import { BOOTSTRAP_TOKEN_TYPE } from '../../../apiserver/api/core/bootstrap-token.ts';
import type { ConfigMap } from '../../../apiserver/api/core/config-map.ts';
import { yaml } from '../../../apiserver/scheme/yaml-library.ts';
import type { Random } from '../../../base/random.ts';
import { shell } from '../../../base/shell-word.ts';
import { controlPlaneUrl, kubeadmObjects, NODE_TOKEN_GROUP, withPodSubnet } from '../../kubeadm/objects.ts';
import { apiOf, CONFLICT, editConfigMap, NOT_FOUND } from '../state/admin-api.ts';
import { editClusterInfo, SYSTEM_SECRETS } from '../state/cluster-info.ts';
import { type MasterMachine, requireRecord } from '../state/directory.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import { readCopy } from '../state/settings/copy.ts';
import { releaseIn } from '../state/settings/release.ts';
import { textIn } from '../state/settings/values.ts';
import { caHashOf } from '../state/token.ts';

const KUBEADM_CONFIG = '/api/v1/namespaces/kube-system/configmaps/kubeadm-config';
/**
 * Creates the objects that `kubeadm join` needs besides a token. Objects that exist keep their contents, except
 * for the Pod network. Errors: UsageError, ExitError.
 */
export async function prepareForNodes(machine: MasterMachine): Promise<void> {
  const api = apiOf(machine);
  const { shared, apiUrl } = requireRecord(machine);
  const values = readCopy(machine)?.settings?.values ?? {};
  const podSubnet = textIn(values, 'cluster-cidr');
  for (const [collection, body] of kubeadmObjects(
    shared['service-cluster-ip-range'] ?? '',
    podSubnet,
    releaseIn(values),
  ))
    await api('POST', collection, { body, tolerated: CONFLICT });
  const body = { metadata: { name: 'cluster-info' }, data: { kubeconfig: publicKubeconfig(machine, apiUrl) } };
  await api('POST', '/api/v1/namespaces/kube-public/configmaps', { body, tolerated: CONFLICT });
  await publishPodNetwork(machine, podSubnet);
}

/** Writes the Pod network, if there is one, into kubeadm-config for network plugins. Errors: UsageError, ExitError. */
export async function publishPodNetwork(machine: MasterMachine, podSubnet: string): Promise<void> {
  if (podSubnet === '') return;
  await editConfigMap(apiOf(machine), 'kube-system/kubeadm-config', (data) => {
    const text = data['ClusterConfiguration'];
    return text === undefined ? data : { ...data, ClusterConfiguration: withPodSubnet(text, podSubnet) };
  });
}

/**
 * Creates a bootstrap token, and publishes the address for nodes: `server`, or else kubeadm's control plane endpoint,
 * or else this master's. Errors: UsageError, ExitError.
 */
export async function createNodeToken(
  machine: MasterMachine,
  { server: given, expires }: { readonly server: string | undefined; readonly expires: string },
): Promise<{ readonly id: string; readonly token: string; readonly command: string }> {
  const { apiUrl, adoption } = requireRecord(machine);
  // An adopted cluster lacks one of kubeadm's bindings only on purpose, such as to approve nodes by hand.
  if (adoption === undefined) await prepareForNodes(machine);
  const config = await apiOf(machine)<ConfigMap>('GET', KUBEADM_CONFIG, { tolerated: NOT_FOUND });
  const server = given ?? controlPlaneUrl(config?.data?.['ClusterConfiguration'] ?? '', apiUrl);
  const id = randomText(machine.random, 6);
  const secret = randomText(machine.random, 16);
  const stringData = {
    'token-id': id,
    'token-secret': secret,
    expiration: expires.replace(/\.\d+Z$/, 'Z'),
    'usage-bootstrap-authentication': 'true',
    'usage-bootstrap-signing': 'true',
    'auth-extra-groups': NODE_TOKEN_GROUP,
  };
  const body = { metadata: { name: `bootstrap-token-${id}` }, type: BOOTSTRAP_TOKEN_TYPE, stringData };
  await apiOf(machine)('POST', SYSTEM_SECRETS, { body });
  await editClusterInfo(machine, () => publicKubeconfig(machine, server));
  const token = `${id}.${secret}`;
  const host = server.replace('https://', '');
  const pin = `sha256:${caHashOf(readAuthorities(machine)['ca.crt'])}`;
  return { id, token, command: shell`kubeadm join ${host} --token ${token} --discovery-token-ca-cert-hash ${pin}` };
}

/** Deletes a token and reports whether it existed. Errors: UsageError, ExitError. */
export async function deleteNodeToken(machine: MasterMachine, id: string): Promise<boolean> {
  const deleted = await apiOf(machine)('DELETE', `${SYSTEM_SECRETS}/bootstrap-token-${id}`, { tolerated: NOT_FOUND });
  await editClusterInfo(machine, (kubeconfig) => kubeconfig);
  return deleted !== undefined;
}

function publicKubeconfig(machine: MasterMachine, server: string): string {
  const ca = Buffer.from(readAuthorities(machine)['ca.crt']).toString('base64');
  const clusters = [{ name: '', cluster: { server, 'certificate-authority-data': ca } }];
  return yaml().stringify({ apiVersion: 'v1', kind: 'Config', clusters }, { lineWidth: 0 });
}

const randomText = (random: Random, length: number): string =>
  Array.from({ length }, () => random.between(0, 35).toString(36)).join('');
