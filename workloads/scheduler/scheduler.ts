import { namespace as namespaceShape } from '../../apiserver/api/core/namespace.ts';
import { node as nodeShape } from '../../apiserver/api/core/node.ts';
import { topologyOf } from '../../apiserver/api/core/node-labels.ts';
import { persistentVolume as volumeShape } from '../../apiserver/api/core/persistent-volume.ts';
import { persistentVolumeClaim as claimShape } from '../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { setPodCondition } from '../../apiserver/api/core/pod-conditions.ts';
import { podDisruptionBudget as budgetShape } from '../../apiserver/api/policy/pod-disruption-budget.ts';
import { storageClass as classShape } from '../../apiserver/api/storage/storage-class.ts';
import { isConflict, isNotFound, timestamp } from '../../apiserver/client/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../../apiserver/client/record.ts';
import { ifServed, type Key, keyOf, keyText, related, textKey, type Watch } from '../../apiserver/client/watches.ts';
import type { Clock } from '../../io/interfaces.ts';
import { evictPod } from '../controllers/core/pod-control.ts';
import { podCondition } from '../controllers/core/pod-state.ts';
import { WORKLOAD_LIMITS } from '../limits.ts';
import { ClusterView, type NodeRoom } from './cluster-view.ts';
import { type Refusal, refusalOf, type Wishes, wishesOf } from './filters.ts';
import { awaitsVictims, leastEviction, PREEMPTED } from './preemption.ts';
import { bestOf } from './scores.ts';
import type { NamespaceLabels } from './topology.ts';
import { bindOn, claimedVolumes } from './volumes.ts';

/** Pods that name another scheduler are left alone. */
export const SCHEDULER = 'default-scheduler';

const awaitsNode = ({ spec, metadata }: Pod): boolean =>
  !spec.nodeName &&
  !metadata.deletionTimestamp &&
  (spec.schedulerName || SCHEDULER) === SCHEDULER &&
  (spec.schedulingGates ?? []).length === 0;

/**
 * Gives each new Pod to a node. The decision is made in one go on a view of the cluster in memory, and many are written at the same time.
 * Source: pkg/scheduler.
 */
export function schedulerController(clock: Clock): ControllerRecord {
  let view = new ClusterView();
  /** Pods for which there was no node. */
  const waiting = new Set<string>();
  /** Nodes that were chosen for Pods whose claims had to be bound first. */
  const chosen = new Map<string, string>();
  return defineController({
    name: 'scheduler',
    component: SCHEDULER,
    concurrency: WORKLOAD_LIMITS.bindingsAtOnce,
    watches: [
      followCluster(waiting, clock, (fresh) => {
        view = fresh;
        chosen.clear();
      }),
      // A Pod that has been given to a node needs no second look; one that is gone is forgotten.
      related(podShape, (pod, _, { now = pod }) => (pod === now && awaitsNode(pod) ? [keyOf(pod)] : [])),
      ifServed(related(claimShape, ({ metadata }) => waitingIn(waiting, metadata.namespace))),
      ifServed(related(volumeShape, () => waitingIn(waiting))),
      ifServed(related(classShape, () => waitingIn(waiting))),
      related(budgetShape, () => []),
    ],
    async reconcile(key, tools) {
      const pod = tools.get(podShape, key.namespace, key.name);
      waiting.delete(keyText(key));
      if (pod === undefined || !awaitsNode(pod)) {
        chosen.delete(keyText(key));
        return;
      }
      const labelsOf: NamespaceLabels = (name) => tools.get(namespaceShape, '', name)?.metadata.labels;
      let volumes = claimedVolumes(pod, tools);
      if (typeof volumes === 'string') {
        // A claim that was made together with the Pod may not be in the cache yet.
        await tools.fresh(claimShape);
        volumes = claimedVolumes(pod, tools);
      }
      if (typeof volumes === 'string') {
        waiting.add(keyText(key));
        if (volumes !== '') await postpone(tools, pod, textOfAll(view, volumes));
        return;
      }
      const wishes = wishesOf(view, pod, { labelsOf, volumes });
      const { free, refusals } = sort(view, wishes, chosen.get(keyText(key)) ?? pod.status.nominatedNodeName);
      if (free.length === 0) {
        waiting.add(keyText(key));
        return refuse(tools, view, { wishes, refusals });
      }
      const room = tools.random.pick(bestOf(free, wishes, { view, labelsOf }));
      if (volumes.delayed.length > 0 && room.node !== undefined) {
        waiting.add(keyText(key));
        chosen.set(keyText(key), room.name);
        return bindOn(tools, volumes.delayed, room.node);
      }
      chosen.delete(keyText(key));
      await bind(tools, view, { pod, nodeName: room.name });
    },
  });
}

/** The Pods that wait for something, in one namespace or in all. */
const waitingIn = (waiting: ReadonlySet<string>, namespace?: string): readonly Key[] =>
  [...waiting].map(textKey).filter((key) => namespace === undefined || key.namespace === namespace);

/** Keeps the view, and wakes the waiting Pods a moment after there may be room. */
function followCluster(waiting: Set<string>, clock: Clock, use: (view: ClusterView) => void): Watch {
  return (caches) => {
    const [pods, nodes] = [caches.of(podShape), caches.of(nodeShape)];
    if (pods === undefined || nodes === undefined) return undefined;
    return {
      // The first state of a cache comes without events: a view that began before it would have no nodes.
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
  wishes: Wishes,
  meant: string | undefined,
): { readonly free: readonly NodeRoom[]; readonly refusals: ReadonlyMap<NodeRoom, Refusal> } {
  const free: NodeRoom[] = [];
  const refusals = new Map<NodeRoom, Refusal>();
  const own = meant && view.rooms.get(meant);
  if (own && own.node !== undefined && refusalOf(wishes, own) === undefined) return { free: [own], refusals };
  for (const room of view.inTurn()) {
    if (room.node === undefined) continue;
    const refusal = refusalOf(wishes, room);
    if (refusal !== undefined) refusals.set(room, refusal);
    else if (free.push(room) >= WORKLOAD_LIMITS.comparedNodes) break;
  }
  return { free, refusals };
}

async function bind(
  tools: Tools,
  view: ClusterView,
  { pod, nodeName }: { readonly pod: Pod; readonly nodeName: string },
): Promise<void> {
  // The room counts as taken from here on, before the store knows.
  view.place(pod, nodeName);
  const now = timestamp(tools.clock.wallMs());
  const topology = topologyOf(view.rooms.get(nodeName)?.node?.metadata.labels);
  try {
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
    if (isNotFound(error) || isConflict(error)) return;
    throw error;
  }
  const { namespace, name } = pod.metadata;
  const message = `Successfully assigned ${namespace}/${name} to ${nodeName}`;
  tools.event(pod, { type: 'Normal', reason: 'Scheduled', action: 'Binding', message });
}

/** Says why a Pod waits, and makes room for it where that is allowed. */
async function refuse(
  tools: Tools,
  view: ClusterView,
  { wishes, refusals }: { readonly wishes: Wishes; readonly refusals: ReadonlyMap<NodeRoom, Refusal> },
): Promise<void> {
  const { pod } = wishes;
  if (awaitsVictims(view, pod)) return;
  const eviction = leastEviction(view, wishes, { refusals, budgets: tools.list(budgetShape, pod.metadata.namespace) });
  const message = textOf(refusals, eviction !== undefined);
  // It may still keep the room of a node that another one has taken.
  const isNews = podCondition(pod, 'PodScheduled')?.message !== message || Boolean(pod.status.nominatedNodeName);
  if (isNews || eviction !== undefined) {
    const now = timestamp(tools.clock.wallMs());
    const condition = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message };
    await tools.update<Pod>(
      podShape,
      pod,
      (draft) => {
        if (!awaitsNode(draft)) return;
        setPodCondition(draft.status, condition, now);
        if (eviction === undefined) delete draft.status.nominatedNodeName;
        else draft.status.nominatedNodeName = eviction.room.name;
      },
      { subresource: 'status' },
    );
    view.nominate(pod, eviction?.room.name);
    tools.event(pod, { type: 'Warning', reason: 'FailedScheduling', action: 'Scheduling', message });
  }
  for (const victim of eviction?.victims ?? []) {
    if (victim.metadata.deletionTimestamp) continue;
    const why = `${SCHEDULER}: preempting to accommodate a higher priority pod`;
    await evictPod(tools, victim, { reason: PREEMPTED, message: why });
    const text = `Preempted by pod ${pod.metadata.uid} on node ${eviction?.room.name}`;
    tools.event(victim, { type: 'Normal', reason: 'Preempted', action: 'Preempting', message: text });
  }
}

/** Says why a Pod waits that no node can have. */
async function postpone(tools: Tools, pod: Pod, message: string): Promise<void> {
  if (podCondition(pod, 'PodScheduled')?.message === message) return;
  const now = timestamp(tools.clock.wallMs());
  const condition = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message };
  await tools.update<Pod>(
    podShape,
    pod,
    (draft) => {
      if (awaitsNode(draft)) setPodCondition(draft.status, condition, now);
    },
    { subresource: 'status' },
  );
  tools.event(pod, { type: 'Warning', reason: 'FailedScheduling', action: 'Scheduling', message });
}

/** The same reason for every node. */
function textOfAll(view: ClusterView, reason: string): string {
  const count = [...view.inTurn()].filter(({ node }) => node !== undefined).length;
  if (count === 0) return 'no nodes available to schedule pods';
  const none = `0/${count} nodes are available:`;
  return `${none} ${reason}. preemption: ${none} ${count} Preemption is not helpful for scheduling.`;
}

/** Source: pkg/scheduler/framework FitError. */
function textOf(refusals: ReadonlyMap<NodeRoom, Refusal>, helps: boolean): string {
  const all = [...refusals.values()];
  if (all.length === 0) return 'no nodes available to schedule pods';
  const none = `0/${all.length} nodes are available:`;
  const found = `${none} ${histogram(all.flatMap(({ reasons }) => reasons))}.`;
  if (helps) return found;
  const whyNot = all.map(({ final }) =>
    final ? 'Preemption is not helpful for scheduling' : 'No preemption victims found for incoming pod',
  );
  return `${found} preemption: ${none} ${histogram(whyNot)}.`;
}

function histogram(reasons: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const reason of reasons) counts.set(reason, (counts.get(reason) ?? 0) + 1);
  return [...counts]
    .map(([reason, count]) => `${count} ${reason}`)
    .sort()
    .join(', ');
}
