import { namespace as namespaceShape } from '../../apiserver/api/core/namespace.ts';
import { node as nodeShape } from '../../apiserver/api/core/node.ts';
import { topologyOf } from '../../apiserver/api/core/node-labels.ts';
import { persistentVolume as volumeShape } from '../../apiserver/api/core/persistent-volume.ts';
import { persistentVolumeClaim as claimShape } from '../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { setPodCondition } from '../../apiserver/api/core/pod-conditions.ts';
import { podDisruptionBudget as budgetShape } from '../../apiserver/api/policy/pod-disruption-budget.ts';
import { deviceClass } from '../../apiserver/api/resource/device-class.ts';
import { resourceClaim } from '../../apiserver/api/resource/resource-claim.ts';
import { resourceSlice } from '../../apiserver/api/resource/resource-slice.ts';
import { csiNode } from '../../apiserver/api/storage/csi-node.ts';
import { storageClass as classShape } from '../../apiserver/api/storage/storage-class.ts';
import { volumeAttachment } from '../../apiserver/api/storage/volume-attachment.ts';
import { isConflict, isNotFound, timestamp } from '../../apiserver/client/calls.ts';
import type { Stored } from '../../apiserver/client/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../apiserver/client/record.ts';
import { ifServed, type Key, keyOf, keyText, related, textKey, type Watch } from '../../apiserver/client/watches.ts';
import type { Clock } from '../../io/interfaces.ts';
import { WORKLOAD_LIMITS } from '../limits.ts';
import { ClusterView, type NodeInfo } from './cluster-view.ts';
import { CLAIM_ELSEWHERE, claimedDevices } from './devices/claims.ts';
import { releaseDevices, reserveDevices } from './devices/reservation.ts';
import { type PodRequirements, type Refusal, refusalOf, requirementsOf } from './filters.ts';
import { bestOf } from './scores.ts';
import type { NamespaceLabels } from './topology.ts';
import { awaitsNode, postpone, refuse, SCHEDULER } from './unschedulable.ts';
import { bindOn, claimedVolumes } from './volumes.ts';

/**
 * Assigns each new Pod to a node. Decisions are made synchronously on an in-memory view of the cluster, and the
 * bindings are written concurrently. Source: pkg/scheduler.
 */
export function schedulerController(clock: Clock): ControllerRecord {
  let view = new ClusterView();
  /** Pods for which there was no node. */
  const waiting = new Set<string>();
  /** Nodes that were chosen for Pods whose claims had to be bound first. */
  const chosen = new Map<string, string>();
  /** The last attempt for a Pod with ResourceClaims. These run one at a time, so that no device is allocated twice. */
  let allocating: Promise<unknown> = Promise.resolve();
  return defineController({
    name: 'scheduler',
    component: SCHEDULER,
    concurrency: WORKLOAD_LIMITS.bindingsAtOnce,
    watches: [
      followCluster(waiting, clock, (fresh) => {
        view = fresh;
        chosen.clear();
      }),
      // A bound Pod needs no further work, and a deleted one is forgotten.
      related(podShape, (pod, _, { now = pod }) => (pod === now && awaitsNode(pod) ? [keyOf(pod)] : [])),
      ifServed(related(claimShape, ({ metadata }) => waitingIn(waiting, metadata.namespace))),
      ...[volumeShape, classShape, csiNode, volumeAttachment, resourceClaim, resourceSlice, deviceClass].map((shape) =>
        ifServed(related<Stored>(shape, () => waitingIn(waiting))),
      ),
      related(budgetShape, () => []),
    ],
    reconcile(key, tools) {
      if (tools.get(podShape, key.namespace, key.name)?.spec.resourceClaims === undefined) return schedule(key, tools);
      const attempt = allocating.then(() => tools.fresh(resourceClaim)).then(() => schedule(key, tools));
      allocating = Promise.allSettled([attempt]);
      return attempt;
    },
  });

  async function schedule(key: Key, tools: Tools): Promise<void> {
    const pod = tools.get(podShape, key.namespace, key.name);
    waiting.delete(keyText(key));
    if (pod === undefined || !awaitsNode(pod)) {
      chosen.delete(keyText(key));
      return;
    }
    const labelsOf: NamespaceLabels = (name) => tools.get(namespaceShape, '', name)?.metadata.labels;
    let volumes = claimedVolumes(pod, tools);
    if (typeof volumes === 'string') {
      // A claim that was created together with the Pod may not be in the cache yet.
      await tools.fresh(claimShape);
      volumes = claimedVolumes(pod, tools);
    }
    const wait = async (reason: string): Promise<void> => {
      waiting.add(keyText(key));
      if (reason !== '') await postpone(tools, view, { pod, reason });
    };
    if (typeof volumes === 'string') return wait(volumes);
    const devices = claimedDevices(pod, tools);
    if (typeof devices === 'string') return wait(devices);
    const requirements = requirementsOf(view, pod, { labelsOf, volumes, devices });
    const { free, refusals } = sort(view, requirements, chosen.get(keyText(key)) ?? pod.status.nominatedNodeName);
    if (free.length === 0) {
      waiting.add(keyText(key));
      await refuse(tools, view, { requirements, refusals });
      if ([...refusals.values()].some(({ reasons }) => reasons.includes(CLAIM_ELSEWHERE)))
        await releaseDevices(tools, devices, pod);
      return;
    }
    const nodeInfo = tools.random.pick(bestOf(free, requirements, { view, labelsOf }));
    if (volumes.delayed.length > 0 && nodeInfo.node !== undefined) {
      waiting.add(keyText(key));
      chosen.set(keyText(key), nodeInfo.name);
      return bindOn(tools, volumes.delayed, nodeInfo.node);
    }
    chosen.delete(keyText(key));
    await bind(tools, view, { requirements, nodeInfo });
  }
}

/** Returns the Pods that wait for something, in one namespace or in all. */
const waitingIn = (waiting: ReadonlySet<string>, namespace?: string): readonly Key[] =>
  [...waiting].map(textKey).filter((key) => namespace === undefined || key.namespace === namespace);

/** Keeps the view up to date, and wakes the waiting Pods shortly after capacity may have been freed. */
function followCluster(waiting: Set<string>, clock: Clock, use: (view: ClusterView) => void): Watch {
  return (caches) => {
    const [pods, nodes] = [caches.of(podShape), caches.of(nodeShape)];
    if (pods === undefined || nodes === undefined) return undefined;
    return {
      // A cache's initial state produces no events, so a view that started earlier would have no nodes.
      ready: async () => {
        await Promise.all([pods.cache.ready(), nodes.cache.ready()]);
      },
      start: (add: (key: Key) => void) => {
        const view = new ClusterView();
        use(view);
        waiting.clear();
        let cancel: (() => void) | undefined;
        const wake = (): void => {
          cancel = undefined;
          for (const text of waiting) add(textKey(text));
        };
        const stop = view.follow(caches, () => {
          if (waiting.size > 0) cancel ??= clock.after(WORKLOAD_LIMITS.waitingPodsMs, wake);
        });
        return () => {
          cancel?.();
          stop();
        };
      },
    };
  };
}

/**
 * Nodes that the Pod can go to, and why it cannot go to the others. The node that was `meant` for it is the only one as long as the Pod can go there. In a large cluster the search ends when there are enough to choose from, and the next one
 * begins where it ended. Source: pkg/scheduler/schedule_one.go findNodesThatFitPod, numFeasibleNodesToFind.
 */
function sort(
  view: ClusterView,
  requirements: PodRequirements,
  meant: string | undefined,
): { readonly free: readonly NodeInfo[]; readonly refusals: ReadonlyMap<NodeInfo, Refusal> } {
  const free: NodeInfo[] = [];
  const refusals = new Map<NodeInfo, Refusal>();
  const own = meant && view.nodeInfos.get(meant);
  if (own && own.node !== undefined && refusalOf(requirements, own) === undefined) return { free: [own], refusals };
  for (const nodeInfo of view.inTurn()) {
    if (nodeInfo.node === undefined) continue;
    const refusal = refusalOf(requirements, nodeInfo);
    if (refusal !== undefined) refusals.set(nodeInfo, refusal);
    else if (free.push(nodeInfo) >= WORKLOAD_LIMITS.comparedNodes) break;
  }
  return { free, refusals };
}

async function bind(
  tools: Tools,
  view: ClusterView,
  { requirements, nodeInfo }: { readonly requirements: PodRequirements; readonly nodeInfo: NodeInfo },
): Promise<void> {
  const { pod, devices } = requirements;
  const { node, name: nodeName } = nodeInfo;
  // Count the capacity as used now, before the binding is stored.
  view.place(pod, nodeName);
  const now = timestamp(tools.clock.wallMs());
  const topology = topologyOf(node?.metadata.labels);
  try {
    if (devices.claims.length > 0 && node !== undefined) await reserveDevices(tools, devices, { pod, node });
    await tools.update<Pod>(
      podShape,
      pod,
      (draft) => {
        if (!awaitsNode(draft)) return;
        draft.spec.nodeName = nodeName;
        if (topology.length > 0) draft.metadata.labels = { ...draft.metadata.labels, ...Object.fromEntries(topology) };
        setPodCondition(draft.status, { type: 'PodScheduled', status: 'True' }, now);
        delete draft.status.nominatedNodeName;
      },
      { subresource: 'binding' },
    );
  } catch (error) {
    view.release(pod);
    if (!isNotFound(error) && !isConflict(error)) throw error;
    // The cause may be a claim, and then no change of the Pod triggers another attempt.
    return tools.again(WORKLOAD_LIMITS.waitingPodsMs);
  }
  const { namespace, name } = pod.metadata;
  const message = `Successfully assigned ${namespace}/${name} to ${nodeName}`;
  tools.event(pod, { type: 'Normal', reason: 'Scheduled', action: 'Binding', message });
}
