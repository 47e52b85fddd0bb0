import type { DaemonSet } from '../../../apiserver/api/apps/daemon-set.ts';
import type { Deployment } from '../../../apiserver/api/apps/deployment.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { shell } from '../../../base/shell-word.ts';
import { listAs, type Read } from '../../../kube-client/list.ts';
import { ADDONS, type AddonName } from '../../../workloads/addons/settings.ts';
import { acceptsAddons, type NodeState } from '../../nodes/node-state.ts';
import { findPodError, isReady } from '../../nodes/pod-state.ts';
import { abridge, listNames } from '../../nodes/text.ts';
import { STATUS_LIMITS } from './limits.ts';
import type { AddonStatus } from './observation.ts';
import { type Problem, problemOf } from './problems.ts';

/** kubeadm and Flannel's manifest use the same names. */
const WORKLOADS: Readonly<Record<AddonName, Record<'namespace' | 'path' | 'selector', string>>> = {
  coredns: { namespace: 'kube-system', path: 'deployments/coredns', selector: 'k8s-app=kube-dns' },
  'kube-proxy': { namespace: 'kube-system', path: 'daemonsets/kube-proxy', selector: 'k8s-app=kube-proxy' },
  flannel: { namespace: 'kube-flannel', path: 'daemonsets/kube-flannel-ds', selector: 'app=flannel' },
  'kube-router': { namespace: 'kube-system', path: 'daemonsets/kube-router', selector: 'k8s-app=kube-router' },
};

interface Context {
  readonly read: Read;
  readonly nodes: readonly NodeState[];
  readonly nowMs: number;
}

/** Reads the installed add-ons. It lists their Pods only if the nodes do not explain the missing ones. */
export async function observeAddons(context: Context): Promise<readonly AddonStatus[]> {
  const addons = await Promise.all(
    ADDONS.map((name) => (name === 'coredns' ? observeDns(context) : observeDaemon(name, context))),
  );
  return addons.filter((addon) => addon !== undefined);
}

/** Returns the status of CoreDNS, or undefined if it is not installed. One ready Pod is enough. */
async function observeDns(context: Context): Promise<AddonStatus | undefined> {
  const deployment = await context.read<Deployment>(pathOf('coredns'));
  if (deployment === undefined) return undefined;
  const addon = {
    name: 'coredns',
    ready: deployment.status.readyReplicas ?? 0,
    desired: deployment.spec.replicas ?? 1,
  } as const;
  if (addon.ready > 0 || !context.nodes.some(acceptsAddons)) return addon;
  const pods = await listPods('coredns', context);
  if (pods.some(({ error }) => error === undefined)) return addon;
  return { ...addon, failure: `has no ready Pod, so no name resolves: ${abridge(pods[0]?.error ?? 'none exists')}` };
}

/**
 * Returns the status of an add-on's DaemonSet, or undefined if it is not installed. Each node that is in service needs
 * its Pod.
 */
async function observeDaemon(name: AddonName, context: Context): Promise<AddonStatus | undefined> {
  const daemonSet = await context.read<DaemonSet>(pathOf(name));
  if (daemonSet === undefined) return undefined;
  const addon = {
    name,
    ready: daemonSet.status.numberReady ?? 0,
    desired: daemonSet.status.desiredNumberScheduled ?? 0,
  };
  const running = context.nodes.filter(({ health }) => health === 'ready' || health === 'no-network');
  if (addon.ready >= Math.min(addon.desired, running.length)) return addon;
  const inService = new Set(running.filter(({ isCordoned }) => !isCordoned).map((node) => node.name));
  const failing = (await listPods(name, context)).filter(
    ({ node, error }) => error !== undefined && inService.has(node),
  );
  if (failing.length === 0) return addon;
  return {
    ...addon,
    failure: `fails on ${listNames(failing.map(({ node }) => node))}: ${abridge(failing[0]?.error ?? '')}`,
  };
}

const pathOf = (name: AddonName): string =>
  `/apis/apps/v1/namespaces/${WORKLOADS[name].namespace}/${WORKLOADS[name].path}`;

function listPods(name: AddonName, { read, nowMs }: Context) {
  const { namespace, selector } = WORKLOADS[name];
  const path = `/api/v1/namespaces/${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`;
  return listAs(read, path, (pod: Pod) => ({ node: pod.spec.nodeName ?? '', error: errorOf(pod, nowMs) }));
}

/**
 * Returns why a Pod is not ready, or undefined if it is ready or still starting. A container that has exited once, as
 * at a reboot, gets the same time as a new one.
 */
function errorOf(pod: Pod, nowMs: number): string | undefined {
  if (isReady(pod)) return undefined;
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status;
  const since = conditions.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? pod.metadata.creationTimestamp;
  if (nowMs - Date.parse(since ?? '') > STATUS_LIMITS.podStartMs)
    return findPodError(pod) ?? `not ready since ${since}`;
  return [...initContainerStatuses, ...containerStatuses].some(({ state }) => state?.waiting)
    ? findPodError(pod)
    : undefined;
}

/** Yields a problem for each add-on that fails. */
export function* diagnoseAddons(addons: readonly AddonStatus[] = []): Iterable<Problem> {
  for (const { name, failure } of addons) {
    const { namespace, selector } = WORKLOADS[name];
    const remedy = `see ${shell`kubectl describe --namespace ${namespace} all --selector ${selector}`}; for the likely cause, run keelson check`;
    if (failure !== undefined) yield problemOf('addon-failing', `the add-on ${name} ${failure}`, remedy);
  }
}
