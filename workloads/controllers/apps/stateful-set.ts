import { type ControllerRevision, controllerRevision } from '../../../apiserver/api/apps/controller-revision.ts';
import { type StatefulSet, type StatefulSetStatus, statefulSet } from '../../../apiserver/api/apps/stateful-set.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { failureOf, forEachBounded, timestamp } from '../../../apiserver/controller-api/calls.ts';
import { defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { each, ownedBy } from '../../../apiserver/controller-api/watches.ts';
import { isAvailable as hasFeature } from '../../../apiserver/scheme/features.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { claim } from '../claim.ts';
import { slowStart, wakeWhenAvailable } from '../core/pod-control.ts';
import { pacePods } from '../core/pod-pace.ts';
import { hasEnded, isAvailable, isReady } from '../core/pod-state.ts';
import { scaled } from './deployment-sizes.ts';
import { forgetRevisions, REVISION_HASH, revisionsOf } from './revision-history.ts';
import { createClaims, lostClaims, ownClaims } from './stateful-claims.ts';
import { createMember, deleteMember, ordinalOf, restoreIdentity } from './stateful-pods.ts';
import { reportRecreation } from './stateful-recreate.ts';

/** A set with all the state that a step needs. */
interface Scene {
  readonly set: StatefulSet;
  /** The existing Pods by their place, which counts from the lowest ordinal and is less than `replicas`. */
  readonly members: ReadonlyMap<number, Pod>;
  readonly replicas: number;
  /** Pods beyond the desired count, highest ordinal first. */
  readonly surplus: readonly Pod[];
  readonly start: number;
  /** Places below this one get the current revision: an update excludes them, or has not reached them. */
  readonly firstUpdated: number;
  readonly current: ControllerRevision;
  readonly update: ControllerRevision;
  readonly isAvailable: (pod: Pod | undefined) => boolean;
}

/**
 * Runs numbered Pods, one after the other unless the set allows parallel management. Source:
 * pkg/controller/statefulset.
 */
export const statefulSetController = defineController({
  name: 'statefulset',
  component: 'statefulset-controller',
  watches: [
    each(statefulSet),
    ownedBy(statefulSet, podShape, ({ spec }) => spec.selector),
    ownedBy(statefulSet, controllerRevision, ({ spec }) => spec.selector),
    lostClaims,
  ],
  async reconcile({ namespace, name }, tools) {
    const set = tools.get(statefulSet, namespace, name);
    if (set === undefined) return;
    const { selector } = set.spec;
    const pods = await claim(tools, statefulSet, set, {
      shape: podShape,
      selector,
      isMember: (pod) => ordinalOf(set, pod) >= 0,
    });
    const revisions = await revisionsOf(tools, statefulSet, set);
    const scene = sceneOf(tools, set, { pods, revisions });
    const failure = set.metadata.deletionTimestamp ? undefined : await failureOf(manage(tools, scene));
    await writeStatus(tools, scene, pods);
    const inUse = new Set([scene.current.metadata.name, scene.update.metadata.name, ...pods.map(revisionOf)]);
    const idle = revisions.filter(({ metadata }) => !inUse.has(metadata.name));
    await forgetRevisions(tools, set, { idle, counted: idle.length });
    wakeWhenAvailable(tools, pods, set.spec.minReadySeconds);
    if (failure !== undefined) throw failure;
  },
});

/** Sets the owners of claims. While a scale-down has to wait, a surplus Pod that is evicted keeps its claims. */
async function applyRetention(tools: Tools, { set, members, replicas, surplus, isAvailable }: Scene): Promise<void> {
  const { podManagementPolicy, persistentVolumeClaimRetentionPolicy: policy } = set.spec;
  const pods = [...members.values()];
  for (const pod of pods) await ownClaims(tools, set, { pod, ordinal: ordinalOf(set, pod), isSurplus: false });
  const isWaiting = podManagementPolicy !== 'Parallel' && pods.filter(isAvailable).length < replicas;
  if (isWaiting && policy?.whenScaled === 'Delete') return;
  for (const pod of surplus) await ownClaims(tools, set, { pod, ordinal: ordinalOf(set, pod), isSurplus: true });
}

async function manage(tools: Tools, scene: Scene): Promise<void> {
  await applyRetention(tools, scene);
  if (scene.set.spec.updateStrategy.type === 'Recreate') return recreate(tools, scene);
  if (!(await settle(tools, scene)) || scene.set.spec.updateStrategy.type === 'OnDelete') return;
  const replace = hasFeature(tools.features, { gate: 'MaxUnavailableStatefulSet' }) ? replaceSeveral : replaceOld;
  await replace(tools, scene);
}

/** Deletes all Pods of old revisions at once, and creates new ones only when the last of them is gone. */
async function recreate(tools: Tools, scene: Scene): Promise<void> {
  const { set } = scene;
  if (!hasFeature(tools.features, { gate: 'StatefulSetRecreateStrategy' })) {
    const message = `statefulset ${set.metadata.namespace}/${set.metadata.name} uses Recreate strategy but feature gate StatefulSetRecreateStrategy is disabled`;
    return tools.event(set, { type: 'Warning', reason: 'UnknownStrategy', message });
  }
  const old = oldPodsOf(scene);
  const alive = old.filter(({ metadata }) => !metadata.deletionTimestamp);
  await forEachBounded(alive, WORKLOAD_LIMITS.podConcurrency, (pod) => deleteMember(tools, set, pod));
  if (old.length === 0) await settle(tools, scene);
}

const oldPodsOf = ({ members, surplus, update }: Scene): readonly Pod[] =>
  [...members.values(), ...surplus].filter((pod) => revisionOf(pod) !== update.metadata.name);

const revisionOf = (pod: Pod): string | undefined => pod.metadata.labels?.[REVISION_HASH];

function sceneOf(
  tools: Tools,
  set: StatefulSet,
  { pods, revisions }: { readonly pods: readonly Pod[]; readonly revisions: readonly ControllerRevision[] },
): Scene {
  const start = set.spec.ordinals?.start ?? 0;
  const { replicas = 1 } = set.spec;
  const members = new Map<number, Pod>();
  const surplus: Pod[] = [];
  for (const pod of pods) {
    const place = ordinalOf(set, pod) - start;
    if (place >= 0 && place < replicas) members.set(place, pod);
    else if (ordinalOf(set, pod) >= 0) surplus.push(pod);
  }
  surplus.sort((a, b) => ordinalOf(set, b) - ordinalOf(set, a));
  const update = revisions.at(-1) as ControllerRevision;
  const current = revisions.find(({ metadata }) => metadata.name === set.status.currentRevision) ?? update;
  const { type, rollingUpdate } = set.spec.updateStrategy;
  const isCurrent = (pod: Pod): boolean => !pod.metadata.deletionTimestamp && revisionOf(pod) === current.metadata.name;
  return {
    set,
    firstUpdated:
      type === 'OnDelete' || type === 'Recreate'
        ? 0
        : (rollingUpdate?.partition ?? [...members.values()].filter(isCurrent).length),
    members,
    replicas,
    surplus,
    start,
    current,
    update,
    isAvailable: (pod) =>
      pod?.status.phase === 'Running' &&
      !pod.metadata.deletionTimestamp &&
      isAvailable(pod, set.spec.minReadySeconds ?? 0, tools.ageMs),
  };
}

/**
 * Creates missing Pods and deletes surplus ones. Returns true if the set is in its desired state, apart from old
 * revisions.
 */
async function settle(tools: Tools, scene: Scene): Promise<boolean> {
  const { set, members, replicas, surplus } = scene;
  const pods = [...members.values()];
  if (set.spec.podManagementPolicy === 'Parallel') {
    const places = [...members.keys()];
    await forEachBounded(places, WORKLOAD_LIMITS.podConcurrency, (place) => tend(tools, scene, place));
    const count = pacePods(tools, set.spec, { missing: replicas - members.size, pods });
    // A quota may admit the missing Pods only after the surplus ones are gone.
    const failure = await failureOf(slowStart(freePlaces(members, count), (place) => tend(tools, scene, place)));
    const alive = surplus.filter(({ metadata }) => !metadata.deletionTimestamp);
    await forEachBounded(alive, WORKLOAD_LIMITS.podConcurrency, (pod) => deleteMember(tools, set, pod));
    if (failure !== undefined) throw failure;
    return alive.length === 0 && !pods.some((pod) => hasEnded(pod) && !pod.metadata.deletionTimestamp);
  }
  for (let place = 0; place < replicas; place++) {
    const pod = members.get(place);
    if (pod === undefined && pacePods(tools, set.spec, { missing: 1, pods }) === 0) return false;
    await tend(tools, scene, place);
    // Each Pod begins when the one before it is available.
    if (!scene.isAvailable(pod)) return false;
  }
  const [last] = surplus;
  if (last === undefined) return true;
  const firstUnavailable = [...surplus].reverse().find((pod) => !scene.isAvailable(pod));
  const mayGo = scene.isAvailable(last) || last === firstUnavailable;
  if (!last.metadata.deletionTimestamp && mayGo) await deleteMember(tools, set, last);
  return false;
}

/** Returns the first `count` places without a Pod. */
function freePlaces(members: Scene['members'], count: number): readonly number[] {
  const places: number[] = [];
  for (let place = 0; places.length < count; place++) if (!members.has(place)) places.push(place);
  return places;
}

/** Creates the Pod of a place, or deletes it when it has ended, so that it is created again. */
async function tend(tools: Tools, scene: Scene, place: number): Promise<void> {
  const { set, members, start, current, update } = scene;
  const pod = members.get(place);
  const ordinal = start + place;
  if (pod !== undefined) {
    if (pod.metadata.deletionTimestamp) return;
    if (hasEnded(pod)) return deleteMember(tools, set, pod);
    if (pod.status.phase === 'Pending') await createClaims(tools, set, { ordinal, pod });
    return restoreIdentity(tools, set, pod);
  }
  await createMember(tools, set, { ordinal, revision: place < scene.firstUpdated ? current : update });
}

/**
 * Deletes the Pod of an old revision with the highest number when all above it are available. Whether it is available
 * itself does not matter: a Pod that cannot start is replaced by one that can.
 */
async function replaceOld(tools: Tools, { set, members, replicas, update, isAvailable }: Scene): Promise<void> {
  const { rollingUpdate } = set.spec.updateStrategy;
  for (let place = replicas - 1; place >= (rollingUpdate?.partition ?? 0); place--) {
    const pod = members.get(place);
    if (pod !== undefined && revisionOf(pod) !== update.metadata.name && !pod.metadata.deletionTimestamp)
      return deleteMember(tools, set, pod);
    if (!isAvailable(pod)) return;
  }
}

/**
 * Deletes Pods of old revisions, from the highest number, until `maxUnavailable` Pods are unavailable. One that is
 * unavailable already is deleted in any case; only parallel management gets here with such a Pod.
 */
async function replaceSeveral(tools: Tools, { set, members, replicas, update, isAvailable }: Scene): Promise<void> {
  const { partition = 0, maxUnavailable = 1 } = set.spec.updateStrategy.rollingUpdate ?? {};
  const firstCounted = hasFeature(tools.features, { since: '1.38' }) ? Math.min(partition, replicas) : 0;
  const counted = replicas - firstCounted;
  const unavailable = counted - [...members].filter(([place, pod]) => place >= firstCounted && isAvailable(pod)).length;
  const spare = Math.max(1, scaled(maxUnavailable, counted, Math.floor)) - unavailable;
  const old = [...members]
    .filter(
      ([place, pod]) =>
        place >= partition && revisionOf(pod) !== update.metadata.name && !pod.metadata.deletionTimestamp,
    )
    .sort(([a], [b]) => b - a)
    .map(([, pod]) => pod);
  const doomed = [...old.filter((pod) => !isAvailable(pod)), ...old.filter(isAvailable).slice(0, Math.max(0, spare))];
  await forEachBounded(doomed, WORKLOAD_LIMITS.podConcurrency, (pod) => deleteMember(tools, set, pod));
}

async function writeStatus(tools: Tools, scene: Scene, pods: readonly Pod[]): Promise<void> {
  const { set, current, update } = scene;
  const alive = pods.filter(({ metadata }) => !metadata.deletionTimestamp);
  const ofRevision = (revision: ControllerRevision): number =>
    alive.filter((pod) => revisionOf(pod) === revision.metadata.name).length;
  const updated = ofRevision(update);
  const running = pods.filter(({ status }) => status.phase === 'Running');
  const ready = running.filter(isReady).length;
  const wanted = set.spec.replicas ?? 1;
  // The update is complete: the new revision is the current one.
  const isDone = updated === wanted && ready === wanted && pods.length === wanted;
  const status: StatefulSetStatus = {
    ...set.status,
    observedGeneration: set.metadata.generation,
    replicas: pods.length,
    availableReplicas: running.filter((pod) => isAvailable(pod, set.spec.minReadySeconds ?? 0, tools.ageMs)).length,
    currentRevision: (isDone ? update : current).metadata.name,
    updateRevision: update.metadata.name,
    collisionCount: set.status.collisionCount ?? 0,
  };
  const counts = {
    readyReplicas: ready,
    currentReplicas: isDone ? updated : ofRevision(current),
    updatedReplicas: updated,
  };
  for (const [name, count] of Object.entries(counts) as [keyof typeof counts, number][]) {
    if (count > 0) status[name] = count;
    else delete status[name];
  }
  if (hasFeature(tools.features, { gate: 'StatefulSetRecreateStrategy' }))
    reportRecreation(set, status, {
      hasOldPods: oldPodsOf(scene).length > 0,
      isDone,
      now: timestamp(tools.clock.wallMs()),
    });
  if (!same(status, set.status))
    await tools.update<StatefulSet>(statefulSet, set, (draft) => void (draft.status = status), {
      subresource: 'status',
    });
}
