import { type ControllerRevision, controllerRevision } from '../../../apiserver/api/apps/controller-revision.ts';
import { type DaemonSet, type DaemonSetStatus, daemonSet } from '../../../apiserver/api/apps/daemon-set.ts';
import { type Node, node as nodeShape } from '../../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { failureOf, forEachBounded } from '../../../apiserver/client/calls.ts';
import { defineController, type Tools } from '../../../apiserver/client/record.ts';
import { each, keyOf, ownedBy, related } from '../../../apiserver/client/watches.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { claim } from '../claim.ts';
import { createPod, deletePod, slowStart } from '../core/pod-control.ts';
import { hasEnded, isAvailable, isReady, untilAvailableMs } from '../core/pod-state.ts';
import { byHomeOf, daemonPod, homeOf, isUpdated, mayRunOn, mayStayOn } from './daemon-pods.ts';
import { scaled } from './deployment-sizes.ts';
import { forgetRevisions, REVISION_HASH, revisionsOf } from './revision-history.ts';

/** The observed and desired state of one node. */
interface Home {
  readonly node: Node;
  readonly wanted: boolean;
  readonly pods: readonly Pod[];
}

/** Runs one Pod on each node that fits. Source: pkg/controller/daemon. */
export const daemonSetController = defineController({
  name: 'daemonset',
  component: 'daemonset-controller',
  watches: [
    each(daemonSet),
    ownedBy(daemonSet, podShape, ({ spec }) => spec.selector),
    ownedBy(daemonSet, controllerRevision, ({ spec }) => spec.selector),
    related(nodeShape, (_, caches, { now, before }) =>
      now !== undefined && before !== undefined && factsOf(now) === factsOf(before)
        ? []
        : (caches.of(daemonSet)?.list() ?? []).map(keyOf),
    ),
  ],
  async reconcile({ namespace, name }, tools) {
    const set = tools.get(daemonSet, namespace, name);
    if (set === undefined) return;
    const pods = await claim(tools, daemonSet, set, { shape: podShape, selector: set.spec.selector });
    const revisions = await revisionsOf(tools, daemonSet, set);
    const update = revisions.at(-1) as ControllerRevision;
    const hash = update.metadata.labels?.[REVISION_HASH] ?? '';
    const byHome = byHomeOf(pods);
    const homes = tools.list(nodeShape).map((node): Home => {
      return { node, wanted: mayRunOn(set, node), pods: byHome.get(node.metadata.name) ?? [] };
    });
    let failure: unknown;
    if (!set.metadata.deletionTimestamp) {
      failure = await failureOf(manage(tools, set, { homes, hash }));
      // Pods whose node is gone are deleted.
      const names = new Set(homes.map(({ node }) => node.metadata.name));
      const lost = pods.filter((pod) => !names.has(homeOf(pod)) && !pod.metadata.deletionTimestamp);
      for (const pod of lost) await deletePod(tools, set, pod);
    }
    await writeStatus(tools, set, { homes, hash });
    const inUse = new Set([hash, ...pods.map((pod) => pod.metadata.labels?.[REVISION_HASH])]);
    await forgetRevisions(tools, set, revisions, ({ metadata }) => inUse.has(metadata.labels?.[REVISION_HASH]));
    const nowMs = tools.clock.wallMs();
    const waits = pods
      .map((pod) => untilAvailableMs(pod, set.spec.minReadySeconds ?? 0, nowMs) ?? 0)
      .filter((ms) => ms > 0);
    if (waits.length > 0) tools.again(Math.min(...waits));
    if (failure !== undefined) throw failure;
  },
});

const factsOf = ({ metadata, spec }: Node): string =>
  JSON.stringify([metadata.labels, spec.taints, spec.unschedulable]);

/** Creates and deletes Pods: missing ones first, then as many old ones as the strategy allows. */
async function manage(
  tools: Tools,
  set: DaemonSet,
  { homes, hash }: { readonly homes: readonly Home[]; readonly hash: string },
): Promise<void> {
  const toCreate: Node[] = [];
  const toDelete: Pod[] = [];
  for (const { node, wanted, pods } of homes) {
    const alive = pods.filter(({ metadata }) => !metadata.deletionTimestamp);
    const failed = alive.filter(hasEnded);
    for (const pod of failed) {
      const message = `Found failed daemon pod ${pod.metadata.namespace}/${pod.metadata.name} on node ${node.metadata.name}, will try to kill it`;
      tools.event(set, { type: 'Warning', reason: 'FailedDaemonPod', message });
    }
    toDelete.push(...failed);
    if (wanted && pods.length === 0) toCreate.push(node);
    else if (!wanted && !mayStayOn(set, node)) toDelete.push(...alive.filter((pod) => !hasEnded(pod)));
  }
  const { create, remove } = replacements(set, { homes, hash, nowMs: tools.clock.wallMs() });
  await forEachBounded([...toDelete, ...remove], WORKLOAD_LIMITS.podConcurrency, (pod) => deletePod(tools, set, pod));
  await slowStart([...toCreate, ...create], (node) => createPod(tools, set, daemonPod(set, { node, hash })));
}

/**
 * Returns the next step of a rolling update. With a surge, new Pods start alongside the old ones; without, old ones are
 * deleted first.
 */
function replacements(
  set: DaemonSet,
  { homes, hash, nowMs }: { readonly homes: readonly Home[]; readonly hash: string; readonly nowMs: number },
): { readonly create: readonly Node[]; readonly remove: readonly Pod[] } {
  const { type, rollingUpdate } = set.spec.updateStrategy;
  if (type === 'OnDelete') return { create: [], remove: [] };
  const isNew = (pod: Pod): boolean => isUpdated(set, pod, hash);
  const serves = (pod: Pod): boolean =>
    !pod.metadata.deletionTimestamp && isAvailable(pod, set.spec.minReadySeconds ?? 0, nowMs);
  const wanted = homes.filter((home) => home.wanted);
  const surge = scaled(rollingUpdate?.maxSurge, wanted.length, Math.ceil);
  const allowed = scaled(rollingUpdate?.maxUnavailable ?? 1, wanted.length, Math.ceil);
  let budget = (surge > 0 ? 0 : allowed) - wanted.filter(({ pods }) => !pods.some(serves)).length;
  let extra = surge - wanted.filter(({ pods }) => pods.length > 1).length;
  const create: Node[] = [];
  const remove: Pod[] = [];
  for (const { node, pods } of wanted) {
    const old = pods.filter((pod) => !isNew(pod) && !pod.metadata.deletionTimestamp && !hasEnded(pod));
    if (old.length === 0) continue;
    if (pods.some((pod) => isNew(pod) && serves(pod)) || !old.some(serves)) remove.push(...old);
    else if (surge > 0 && extra > 0 && !pods.some(isNew)) {
      create.push(node);
      extra--;
    } else if (surge === 0 && budget > 0) {
      remove.push(...old);
      budget--;
    }
  }
  return { create, remove };
}

async function writeStatus(
  tools: Tools,
  set: DaemonSet,
  { homes, hash }: { readonly homes: readonly Home[]; readonly hash: string },
): Promise<void> {
  const nowMs = tools.clock.wallMs();
  const wanted = homes.filter((home) => home.wanted);
  const count = (holds: (pod: Pod) => boolean): number => wanted.filter(({ pods }) => pods.some(holds)).length;
  const available = count((pod) => isAvailable(pod, set.spec.minReadySeconds ?? 0, nowMs));
  const status: DaemonSetStatus = {
    ...set.status,
    observedGeneration: set.metadata.generation,
    desiredNumberScheduled: wanted.length,
    currentNumberScheduled: count(() => true),
    numberMisscheduled: homes.filter((home) => !home.wanted && home.pods.length > 0).length,
    numberReady: count(isReady),
  };
  const counts = {
    updatedNumberScheduled: count((pod) => isUpdated(set, pod, hash)),
    numberAvailable: available,
    numberUnavailable: wanted.length - available,
  };
  for (const [name, value] of Object.entries(counts) as [keyof typeof counts, number][]) {
    if (value > 0) status[name] = value;
    else delete status[name];
  }
  if (!same(status, set.status))
    await tools.update<DaemonSet>(daemonSet, set, (draft) => void (draft.status = status), { subresource: 'status' });
}
