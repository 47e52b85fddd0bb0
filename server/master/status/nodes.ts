import { isIP } from 'node:net';
import type { Node } from '../../../apiserver/api/core/node.ts';
import { KUBELET_PORT } from '../../../apiserver/api/core/node-address.ts';
import { minorOf, type Release } from '../../../apiserver/scheme/releases.ts';
import { isOlder, versionIn } from '../../../base/semantic-version.ts';
import { VERSION } from '../../../base/version.ts';
import { formatAddress } from '../../../io/node/address.ts';
import { listAs, type Read } from '../../../kube-client/list.ts';
import {
  SETUP_CORDON_ANNOTATION,
  SETUP_RISKS_ANNOTATION,
  SETUP_VERSION_ANNOTATION,
} from '../../../workloads/components.ts';
import { describeUnschedulable, type NodeState, nodeStateOf } from '../../nodes/node-state.ts';
import { RISKS, type Risk } from '../../nodes/risks.ts';
import { listNames } from '../../nodes/text.ts';
import { findOldRuntime, minorIn } from '../settings/upgrade/skew.ts';
import type { Kubelet } from './kubelets.ts';
import { STATUS_LIMITS } from './limits.ts';
import type { NodesStatus } from './observation.ts';
import { type Problem, problemOf } from './problems.ts';

/** Every version of setup creates this Role. */
const SETUP_ROLE = '/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles/keelson:balancer';

const RISK_NAMES = Object.keys(RISKS) as readonly Risk[];

interface Installation {
  readonly release: Release;
  readonly hasSetup: boolean;
}

/**
 * Reads all nodes. Only a cluster of masters has a `release`, and outdated machines. Only one of setup has `kubelets`.
 * Errors: those of `read`.
 */
export async function observeNodes(
  read: Read,
  release: Release | undefined,
): Promise<{
  readonly states: readonly NodeState[];
  readonly status: NodesStatus;
  readonly kubelets: readonly Kubelet[] | undefined;
}> {
  const installation = release && { release, hasSetup: (await read(SETUP_ROLE)) !== undefined };
  const states = await listAs(read, '/api/v1/nodes', (node: Node) => ({
    ...nodeStateOf(node),
    reason: installation && findOutdated(node, installation),
    risks: risksOf(node),
    kubelet: installation?.hasSetup ? kubeletOf(node) : undefined,
  }));
  const risks = states.flatMap(({ name, risks }) => risks.map((risk) => ({ name, risk })));
  const status = {
    count: states.length,
    notReady: states
      .filter(({ health }) => health !== 'ready')
      .map(({ name, health, isCordoned }) => ({ name, health, isCordoned })),
    outdated: states.flatMap(({ name, reason }) => (reason === undefined ? [] : { name, reason })),
    ...(risks.length > 0 && { risks }),
    unschedulable: describeUnschedulable(states),
  };
  const kubelets = installation?.hasSetup ? states.flatMap(({ kubelet }) => kubelet ?? []) : undefined;
  return { states, status, kubelets };
}

function risksOf({ metadata }: Node): readonly Risk[] {
  const names = metadata.annotations?.[SETUP_RISKS_ANNOTATION]?.split(',') ?? [];
  return RISK_NAMES.filter((risk) => names.includes(risk));
}

function kubeletOf(node: Node): Kubelet | undefined {
  const { name, health, isSimulated } = nodeStateOf(node);
  if (isSimulated || health === 'unused') return undefined;
  const { addresses = [], daemonEndpoints } = node.status;
  const ip = ['InternalIP', 'ExternalIP']
    .flatMap((wanted) => addresses.filter(({ type }) => type === wanted))
    .find(({ address }) => isIP(address) !== 0)?.address;
  const port = daemonEndpoints?.kubeletEndpoint?.Port || KUBELET_PORT;
  const url = health === 'silent' || ip === undefined ? undefined : `https://${formatAddress(ip, port)}`;
  return { name, url, createdMs: Date.parse(node.metadata.creationTimestamp ?? '') };
}

/** Returns why a machine needs `keelson setup update`. Setup of 0.5.0 left no annotation. */
function findOutdated(node: Node, { release, hasSetup }: Installation): string | undefined {
  if (node.metadata.annotations?.[SETUP_CORDON_ANNOTATION] !== undefined) return 'an unfinished update has cordoned it';
  const { kubeletVersion = '', containerRuntimeVersion = '' } = node.status.nodeInfo ?? {};
  const annotation = node.metadata.annotations?.[SETUP_VERSION_ANNOTATION];
  const recorded = versionIn(annotation ?? '');
  const hasItsPrograms = containerRuntimeVersion.startsWith('containerd:') && /^v[\d.]+$/.test(kubeletVersion);
  if (annotation === undefined ? !hasItsPrograms : recorded === undefined) return undefined;
  if (minorIn(kubeletVersion) < minorOf(release)) return `the kubelet is older than ${release}`;
  if (recorded === undefined && findOldRuntime(node, release)) return `containerd is too old for ${release}`;
  const isOld = recorded === undefined ? hasSetup : isOlder(recorded, versionIn(VERSION) ?? recorded);
  return isOld ? "the setup is not this version's" : undefined;
}

/** Yields a problem if more nodes are down than maintenance or a large cluster's usual losses explain, and for each risk. */
export function* diagnoseNodes(nodes: NodesStatus | undefined): Iterable<Problem> {
  if (nodes !== undefined && isOutage(nodes)) yield problemOf('nodes-down', describeNotReady(nodes));
  for (const risk of RISK_NAMES) {
    const names = (nodes?.risks ?? []).filter((found) => found.risk === risk).map(({ name }) => name);
    const accept = `to accept the risk, add ${risk} to --ignore-preflight-errors of an update`;
    const { problem, remedy } = RISKS[risk];
    if (names.length > 0)
      yield problemOf('node-unsafe', `on ${listNames(names)}, ${problem}`, `on each of them, ${remedy}; ${accept}`);
  }
}

function isOutage(nodes: NodesStatus): boolean {
  const { count, notReady } = nodes;
  const { length } = notReady.filter(({ health, isCordoned }) => health !== 'unused' && !isCordoned);
  if (length === 0 || lacksNetwork(nodes)) return false;
  return notReady.length === count || length > Math.max(1, count * STATUS_LIMITS.downNodesShare);
}

const lacksNetwork = ({ count, notReady }: NodesStatus): boolean =>
  notReady.length === count && notReady.every(({ health }) => health === 'no-network');

function describeNotReady({ count, notReady }: NodesStatus): string {
  const names = notReady.map(({ name, isCordoned }) => (isCordoned ? `${name} (cordoned)` : name));
  return `${names.length} of ${count} nodes ${names.length === 1 ? 'is' : 'are'} not ready: ${listNames(names)}`;
}

/** Yields what an operator should know about the nodes, apart from an outage. */
export function* noteNodes(nodes: NodesStatus): Iterable<string> {
  const { notReady, outdated, unschedulable } = nodes;
  if (notReady.length > 0 && !isOutage(nodes))
    yield describeNotReady(nodes) + (lacksNetwork(nodes) ? '; they wait for a network plugin' : '');
  if (unschedulable !== undefined) yield unschedulable;
  if (outdated.length === 0) return;
  const groups = [...new Set(outdated.map(({ reason }) => reason))].map(
    (reason) => `${listNames(outdated.filter((node) => node.reason === reason).map(({ name }) => name))} (${reason})`,
  );
  yield `outdated machines: ${groups.join('; ')}. On each that setup has installed, one after the other, run sudo keelson setup update`;
}
