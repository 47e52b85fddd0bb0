import type { DaemonSet } from '../../../apiserver/api/apps/daemon-set.ts';
import type { Node } from '../../../apiserver/api/core/node.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { AgeOf } from '../../../apiserver/controller-api/record.ts';
import { hasEnded, isActive, isAvailable, isReady } from '../core/pod-state.ts';
import { byHomeOf, isUpdated, mayRunOn, mayStayOn } from './daemon-pods.ts';
import { scaled } from './deployment-sizes.ts';

/** A node and the Pods of one DaemonSet on it. */
export interface Home {
  readonly node: Node;
  /** Whether the node is to have a Pod. */
  readonly wanted: boolean;
  /** Bound Pods first, then the oldest first. */
  readonly pods: readonly Pod[];
}

/** The state that a step depends on. `hash` names the current revision. */
export interface Scene {
  readonly set: DaemonSet;
  readonly homes: readonly Home[];
  readonly hash: string;
  readonly ageMs: AgeOf;
}

/** The nodes that get a Pod, and the Pods to delete. Deletion of the `ended` ones is subject to a back-off. */
export interface Plan {
  readonly create: Node[];
  readonly remove: Pod[];
  readonly ended: Pod[];
}

/** Assigns the Pods to their nodes. One that has ended and is only kept by a finalizer no longer occupies its node. */
export function homesOf(set: DaemonSet, nodes: readonly Node[], pods: readonly Pod[]): readonly Home[] {
  const byHome = byHomeOf(pods.filter((pod) => !hasEnded(pod) || !pod.metadata.deletionTimestamp).sort(byStanding));
  return nodes.map((node) => ({ node, wanted: mayRunOn(set, node), pods: byHome.get(node.metadata.name) ?? [] }));
}

function byStanding(a: Pod, b: Pod): number {
  const rank = ({ spec, metadata }: Pod): string =>
    `${spec.nodeName ? 0 : 1} ${metadata.creationTimestamp} ${metadata.name}`;
  return rank(a) < rank(b) ? -1 : 1;
}

/** Returns the next step: one Pod on each node that fits, and progress of a rolling update. Source: pkg/controller/daemon. */
export function planOf(scene: Scene): Plan {
  const { set, homes, hash } = scene;
  const { type, rollingUpdate } = set.spec.updateStrategy;
  const desired = homes.filter(({ wanted }) => wanted).length;
  const surge = type === 'OnDelete' ? 0 : scaled(rollingUpdate?.maxSurge, Math.max(desired, 1), Math.ceil);
  const plan: Plan = { create: [], remove: [], ended: [] };
  const pairs: Pair[] = [];
  for (const { node, wanted, pods } of homes) {
    const alive = pods.filter(({ metadata }) => !metadata.deletionTimestamp);
    if (!wanted && (pods.length === 0 || !mayStayOn(set, node))) {
      plan.remove.push(...alive);
      continue;
    }
    const running = alive.filter(isActive);
    // Only a surge may run an old and a new Pod on one node.
    const kept = surge > 0 ? running : running.slice(0, 1);
    const [updated, old] = [true, false].map((is) => kept.find((pod) => isUpdated(set, pod, hash) === is));
    plan.ended.push(...alive.filter(hasEnded));
    plan.remove.push(...running.filter((pod) => pod !== updated && pod !== old));
    if (wanted && (surge > 0 ? alive : pods).length === 0) plan.create.push(node);
    pairs.push({ node, wanted, updated, old });
  }
  if (surge > 0) addBeforeRemoving(scene, pairs, { plan, surge, desired });
  else if (type !== 'OnDelete') {
    const allowed = Math.max(1, scaled(rollingUpdate?.maxUnavailable, desired, Math.ceil));
    removeBeforeAdding(scene, pairs, { plan, allowed });
  }
  return plan;
}

/** The Pods that stay on a node: at most one of the current revision and one of an older one. */
interface Pair extends Omit<Home, 'pods'> {
  readonly updated: Pod | undefined;
  readonly old: Pod | undefined;
}

const serves = ({ set, ageMs }: Scene, pod: Pod | undefined): boolean =>
  pod !== undefined && isAvailable(pod, set.spec.minReadySeconds ?? 0, ageMs);

/** Deletes the old Pods that are unavailable, and others while fewer than `allowed` nodes are. */
function removeBeforeAdding(
  scene: Scene,
  pairs: readonly Pair[],
  { plan, allowed }: { readonly plan: Plan; readonly allowed: number },
): void {
  let budget = allowed - pairs.filter(({ updated, old }) => !serves(scene, updated ?? old)).length;
  for (const { old } of pairs) if (old !== undefined && (!serves(scene, old) || budget-- > 0)) plan.remove.push(old);
}

/** Starts new Pods beside old ones, on at most `surge` nodes that still serve, and deletes old ones that are replaced. */
function addBeforeRemoving(
  scene: Scene,
  pairs: readonly Pair[],
  { plan, surge, desired }: { readonly plan: Plan; readonly surge: number; readonly desired: number },
): void {
  let budget = surge - pairs.filter(({ updated, old }) => old && updated && !serves(scene, updated)).length;
  // An old Pod on a node that gets no new one goes when enough others are available.
  let spare = pairs.filter(({ updated, old }) => serves(scene, old ?? updated)).length - desired;
  for (const { node, wanted, updated, old } of pairs) {
    if (old === undefined) continue;
    if (updated !== undefined) {
      if (serves(scene, updated) || !isReady(old)) plan.remove.push(old);
    } else if (!wanted) {
      if (!serves(scene, old) || spare-- > 0) plan.remove.push(old);
    } else if (!serves(scene, old) || budget-- > 0) plan.create.push(node);
  }
}
