/** The contents of the files that setup writes. */

import { dirname } from 'node:path';
import { SETUP_DEFAULTS } from '../../config/setup-flags.ts';
import type { ClusterView, FileSpec, Request, Situation, Texts } from './model.ts';
import { BALANCER, DATA_DIRECTORY, FILES, LEARNED_SERVERS, NODE, SERVICE_USER } from './places.ts';
import { when } from './steps.ts';
import type { SetupToken } from './token.ts';

/** The key of the masters' label and taint. */
export const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane';
export const MASTER_TAINT = { key: CONTROL_PLANE, effect: 'NoSchedule' } as const;
const HEADER = '# Written by keelson setup, which leaves this file alone once you have edited it.';

/** Returns a file that everyone may read. */
export const publicFile = (path: string, lines: readonly string[]): FileSpec => ({
  path,
  text: `${[HEADER, ...lines].join('\n')}\n`,
  mode: 0o644,
});

/** Returns a file that only root and the master may read. */
export const secretFile = (path: string, line: string): FileSpec => ({
  path,
  text: `${line}\n`,
  mode: 0o640,
  owner: `root:${SERVICE_USER}`,
});

/** Returns the shared settings of a new cluster. */
export const bootstrapSettings = ({ clusterSettings }: Request): Texts => ({
  ...SETUP_DEFAULTS,
  ...('encryption-provider-config' in clusterSettings && { 'secrets-encryption': 'false' }),
  ...('backup-url' in clusterSettings && { 'backup-key-file': FILES.backupKey, 'backup-keep-all': '7d' }),
  ...clusterSettings,
});

/** Returns a master's configuration with further settings. */
export function masterConfig({ request, cluster }: Situation, further: Texts): FileSpec {
  const settings = {
    'data-dir': DATA_DIRECTORY,
    name: request.name,
    'advertise-address': cluster.address,
    'apiserver-workers': 'auto',
    'shutdown-delay-duration': '2s',
    ...request.machineSettings,
    ...further,
  };
  const scalar = (text: string): string =>
    /^[a-z/][\w/.-]*$/.test(text) && text !== 'null' ? text : JSON.stringify(text);
  const lines = Object.entries(settings).map(([name, text]) => `${name}: ${scalar(text)}`);
  return publicFile(FILES.config, lines);
}

export const balancerConfig = ({ apiUrls }: ClusterView): FileSpec =>
  publicFile(FILES.balancer, [
    `DAEMON_ARGS="--listen ${BALANCER} --servers ${apiUrls.join()} --learn-file ${LEARNED_SERVERS}"`,
  ]);

export const MODULES = publicFile(FILES.modules, ['overlay', 'br_netfilter']);

/** IPv6 forwarding stops the autoconfiguration of addresses, so only a cluster that needs it gets it. */
export function sysctlConfig({ ranges }: ClusterView): FileSpec {
  const ipv6 = when(ranges.join().includes(':'), 'net.ipv6.conf.all.forwarding', 'net.bridge.bridge-nf-call-ip6tables');
  const lines = ['net.ipv4.ip_forward', 'net.bridge.bridge-nf-call-iptables', ...ipv6].map((name) => `${name} = 1`);
  return publicFile(FILES.sysctl, lines);
}

/** Both containerd 1 and 2 read version 2. */
export const CONTAINERD_CONFIG = publicFile(FILES.containerd, [
  'version = 2',
  'imports = ["/etc/containerd/conf.d/*.toml"]',
  '[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]',
  '  runtime_type = "io.containerd.runc.v2"',
  '  options = { SystemdCgroup = true }',
]);

export const kubeletConfig = (cgroupDriver: 'systemd' | 'cgroupfs'): FileSpec =>
  publicFile(FILES.kubelet, [
    'apiVersion: kubelet.config.k8s.io/v1beta1',
    'kind: KubeletConfiguration',
    `cgroupDriver: ${cgroupDriver}`,
  ]);

/** Returns the configuration of `kubeadm join`. A master has its taint from its first moment as a node. */
export function joinConfig({ request, cluster }: Situation, { id, secret, caHash }: SetupToken): object {
  // An interrupted join leaves these files behind.
  const leftovers = [NODE.ca, NODE.bootstrapKubeconfig].map((path) => `FileAvailable-${path.replaceAll('/', '-')}`);
  const token = `${id}.${secret}`;
  return {
    apiVersion: 'kubeadm.k8s.io/v1beta4',
    kind: 'JoinConfiguration',
    discovery: { bootstrapToken: { apiServerEndpoint: BALANCER, token, caCertHashes: [`sha256:${caHash}`] } },
    nodeRegistration: {
      name: request.name,
      criSocket: NODE.criSocket,
      taints: when(request.role === 'master', MASTER_TAINT),
      ignorePreflightErrors: request.ignored.includes('all') ? ['all'] : [...request.ignored, ...leftovers],
      kubeletExtraArgs: [
        { name: 'node-ip', value: cluster.address },
        { name: 'config-dir', value: dirname(FILES.kubelet) },
      ],
    },
  };
}
