import { type ControllerRevision, controllerRevision } from '../../../apiserver/api/apps/controller-revision.ts';
import { type DaemonSet, type DaemonSetStatus, daemonSet } from '../../../apiserver/api/apps/daemon-set.ts';
import { type Node, node as nodeShape } from '../../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { failureOf, forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { each, keyOf, ownedBy, related } from '../../../apiserver/controller-api/watches.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { claim } from '../claim.ts';
import { createPod, deletePod, slowStart, wakeWhenAvailable } from '../core/pod-control.ts';
import { pacePods } from '../core/pod-pace.ts';
import { isAvailable, isReady } from '../core/pod-state.ts';
import { ReplacementBackoff } from './daemon-backoff.ts';
import { homesOf, planOf, type Scene } from './daemon-plan.ts';
import { daemonPod, homeOf, isUpdated } from './daemon-pods.ts';
import { forgetRevisions, hasTemplate, REVISION_HASH, revisionsOf } from './revision-history.ts';

/** Runs one Pod on each node that fits. Source: pkg/controller/daemon. */
export function daemonSetController(): ControllerRecord {
  const backoff = new ReplacementBackoff();
  return defineController({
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
      const hash = hashOf(revisions.at(-1));
      const twins = revisions
        .slice(0, -1)
        .filter((one) => !one.metadata.deletionTimestamp && hasTemplate(one, set.spec.template));
      if (twins.length > 0) return mergeRevisions(tools, twins, { pods, hash });
      const scene = { set, homes: homesOf(set, tools.list(nodeShape), pods), hash, ageMs: tools.ageMs };
      const isDeleted = Boolean(set.metadata.deletionTimestamp);
      const failure = isDeleted ? undefined : await failureOf(manage(tools, scene, { pods, backoff }));
      await writeStatus(tools, scene);
      const inUse = new Set([hash, ...pods.map((pod) => pod.metadata.labels?.[REVISION_HASH])]);
      const idle = revisions.filter((one) => !inUse.has(hashOf(one)));
      await forgetRevisions(tools, set, { idle, counted: revisions.length - 1 });
      wakeWhenAvailable(tools, pods, set.spec.minReadySeconds);
      if (failure !== undefined) throw failure;
    },
  });
}

const hashOf = (revision: ControllerRevision | undefined): string => revision?.metadata.labels?.[REVISION_HASH] ?? '';

/** Moves the Pods of revisions that repeat the current template to `hash`, so that no update replaces them. */
async function mergeRevisions(
  tools: Tools,
  twins: readonly ControllerRevision[],
  { pods, hash }: { readonly pods: readonly Pod[]; readonly hash: string },
): Promise<void> {
  const hashes = new Set<string | undefined>(twins.map(hashOf));
  const moved = pods.filter(({ metadata }) => hashes.has(metadata.labels?.[REVISION_HASH]));
  const relabel = ({ metadata }: Pod): void => void (metadata.labels = { ...metadata.labels, [REVISION_HASH]: hash });
  await forEachBounded(moved, WORKLOAD_LIMITS.podConcurrency, (pod) => tools.update(podShape, pod, relabel));
  for (const twin of twins) await tools.remove(controllerRevision, twin);
}

const factsOf = ({ metadata, spec }: Node): string =>
  JSON.stringify([metadata.labels, spec.taints, spec.unschedulable]);

async function manage(
  tools: Tools,
  scene: Scene,
  { pods, backoff }: { readonly pods: readonly Pod[]; readonly backoff: ReplacementBackoff },
): Promise<void> {
  const { set, homes, hash } = scene;
  const { create, remove, ended } = planOf(scene);
  const names = new Set(homes.map(({ node }) => node.metadata.name));
  // A bound Pod is left to the collector of Pods, because its kubelet may register the node again.
  const lost = pods.filter((pod) => !pod.spec.nodeName && !names.has(homeOf(pod)) && !pod.metadata.deletionTimestamp);
  const replaced = ended.filter((pod) => mayReplace(tools, set, { pod, backoff }));
  const toDelete = [...replaced, ...remove, ...lost];
  const failure = await failureOf(
    forEachBounded(toDelete, WORKLOAD_LIMITS.podConcurrency, (pod) => deletePod(tools, set, pod)),
  );
  const count = pacePods(tools, set.spec, { missing: create.length, pods });
  await slowStart(create.slice(0, count), (node) => createPod(tools, set, daemonPod(set, { node, hash })));
  if (failure !== undefined) throw failure;
}

/** Reports whether a Pod that has ended may be deleted now, and records an event if so. */
function mayReplace(
  tools: Tools,
  set: DaemonSet,
  { pod, backoff }: { readonly pod: Pod; readonly backoff: ReplacementBackoff },
): boolean {
  const what = `daemon pod ${pod.metadata.namespace}/${pod.metadata.name} on node ${homeOf(pod)}`;
  if (pod.status.phase === 'Succeeded') {
    const message = `Found succeeded ${what}, will try to delete it`;
    tools.event(set, { type: 'Normal', reason: 'SucceededDaemonPod', message });
    return true;
  }
  const waitMs = backoff.take(`${set.metadata.uid}/${set.metadata.generation}/${homeOf(pod)}`, tools.clock.nowMs());
  const message = `Found failed ${what}, will try to kill it`;
  if (waitMs > 0) tools.again(waitMs);
  else tools.event(set, { type: 'Warning', reason: 'FailedDaemonPod', message });
  return waitMs === 0;
}

/** The oldest Pod of a node stands for it. */
async function writeStatus(tools: Tools, { set, homes, hash, ageMs }: Scene): Promise<void> {
  const wanted = homes.filter((home) => home.wanted);
  const count = (holds: (pod: Pod) => boolean): number =>
    wanted.filter(({ pods: [oldest] }) => oldest !== undefined && holds(oldest)).length;
  const available = count((pod) => isAvailable(pod, set.spec.minReadySeconds ?? 0, ageMs));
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
