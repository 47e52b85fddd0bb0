/** The configuration of the kubelet, and of `kubeadm join`. */

import type { Version } from '../base/semantic-version.ts';
import { cgroupDriverOf } from './containerd.ts';
import { publicFile } from './contents.ts';
import { reservedMibOf } from './memory.ts';
import type { FileSpec, Request, SetupState, Texts } from './model.ts';
import { BALANCER, FILES, NODE } from './places.ts';
import { when } from './steps.ts';
import type { SetupToken } from './token.ts';

/** The key of the masters' label and taint. */
export const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane';
const KIND = ['apiVersion: kubelet.config.k8s.io/v1beta1', 'kind: KubeletConfiguration'];

/** Returns the taint that keeps applications away from a master, if the machine gets it. */
export const masterTaintsOf = ({ role, isSchedulable }: Request) =>
  when(role === 'master' && !isSchedulable, {
    key: CONTROL_PLANE,
    effect: 'NoSchedule',
  } as const);

/**
 * Returns the labels of a master's Node. One of them makes a cloud's load balancers skip a master that runs no
 * applications.
 */
export function masterLabelsOf({ registration, isSchedulable }: Request): Texts {
  const isSkipped = registration?.kubeletFlags['cloud-provider'] !== undefined && !isSchedulable;
  return { [CONTROL_PLANE]: '', ...(isSkipped && { 'node.kubernetes.io/exclude-from-external-load-balancers': '' }) };
}

/** Returns the files for a kubelet of this version. From 1.38 on, only containerd names the cgroup driver. */
export const kubeletFiles = (state: SetupState, [, minor]: Version): readonly FileSpec[] => [
  kubeletDefaults(state, state.facts.kubeletSettings),
  publicFile(FILES.kubelet, [...KIND, ...when(minor < 38, `cgroupDriver: ${cgroupDriverOf(state.facts)}`)]),
];

/**
 * Returns the kubelet's drop-in with setup's defaults. A drop-in overrides the cluster's ConfigMap, so it leaves out
 * the subjects that the user's `settings` cover.
 */
export function kubeletDefaults(state: SetupState, settings: string): FileSpec {
  const isFree = (names: string): boolean => !new RegExp(`^[^#\\n]*\\b(?:${names})"?:(?! "?0s)`, 'm').test(settings);
  const reservedMib = reservedMibOf(state);
  return publicFile(FILES.kubeletDefaults, [
    ...KIND,
    'failSwapOn: false',
    ...when(reservedMib > 0 && isFree('systemReserved|kubeReserved'), `systemReserved: {memory: ${reservedMib}Mi}`),
    // Debian's unattended-upgrades limits the delay of a shutdown to 30 s.
    ...when(isFree('shutdownGracePeriod\\w*'), 'shutdownGracePeriod: 30s', 'shutdownGracePeriodCriticalPods: 5s'),
  ]);
}

/** Returns the configuration of `kubeadm join`. A node has its labels and taints from its first moment. */
export function joinConfig(request: Request, nodeIp: string, { id, secret, caHash }: SetupToken): object {
  // An interrupted join leaves these files behind.
  const leftovers = [NODE.ca, NODE.bootstrapKubeconfig].map((path) => `FileAvailable-${path.replaceAll('/', '-')}`);
  const token = `${id}.${secret}`;
  const { taints = [], kubeletFlags = {} } = request.registration ?? {};
  const flags = { 'node-ip': nodeIp, 'config-dir': NODE.kubeletDropIns, ...kubeletFlags };
  return {
    apiVersion: 'kubeadm.k8s.io/v1beta4',
    kind: 'JoinConfiguration',
    discovery: { bootstrapToken: { apiServerEndpoint: BALANCER, token, caCertHashes: [`sha256:${caHash}`] } },
    nodeRegistration: {
      name: request.name,
      criSocket: NODE.criSocket,
      taints: [...masterTaintsOf(request), ...taints],
      ignorePreflightErrors: request.ignored.includes('all') ? ['all'] : [...request.ignored, ...leftovers],
      kubeletExtraArgs: Object.entries(flags).map(([name, value]) => ({ name, value })),
    },
  };
}
