import type { Deployment, DeploymentStatus } from '../../../apiserver/api/apps/deployment.ts';
import type { ReplicaSet } from '../../../apiserver/api/apps/replica-set.ts';
import { percentOf } from '../../../apiserver/api/meta/rules.ts';
import { clampInt32 } from '../int32.ts';
import { DESIRED_REPLICAS, MAX_REPLICAS } from './deployment-revisions.ts';

/** How many Pods each ReplicaSet of a Deployment may have. Source: pkg/controller/deployment/util. */

export const replicasOf = ({ spec }: { readonly spec: { readonly replicas?: number | undefined } }): number =>
  spec.replicas ?? 1;
export const wantedIn = (sets: readonly ReplicaSet[]): number => sets.reduce((sum, set) => sum + replicasOf(set), 0);
export const availableIn = (sets: readonly ReplicaSet[]): number =>
  sets.reduce((sum, { status }) => sum + (status.availableReplicas ?? 0), 0);
export const isRolling = ({ spec }: Deployment): boolean => spec.strategy.type === 'RollingUpdate';

/** Returns the number that a count or a percentage of `total` means. */
export function scaled(value: number | string | undefined, total: number, round: (value: number) => number): number {
  const percent = percentOf(value);
  return percent === undefined ? Number(value ?? 0) || 0 : clampInt32(round((clampInt32(percent) * total) / 100));
}

/**
 * Returns the maximum surge and the maximum number of unavailable Pods. At least one is positive, or a rollout could
 * never progress.
 */
function limitsOf(deployment: Deployment): { readonly surge: number; readonly unavailable: number } {
  if (!isRolling(deployment)) return { surge: 0, unavailable: 0 };
  const { maxSurge, maxUnavailable } = deployment.spec.strategy.rollingUpdate ?? {};
  const total = replicasOf(deployment);
  const surge = scaled(maxSurge, total, Math.ceil);
  const unavailable = scaled(maxUnavailable, total, Math.floor);
  return { surge, unavailable: surge === 0 && unavailable === 0 ? 1 : unavailable };
}

/** Returns the replicas plus the surge. */
export const maxReplicas = (deployment: Deployment): number =>
  clampInt32(replicasOf(deployment) + limitsOf(deployment).surge);
export const maxUnavailable = (deployment: Deployment): number =>
  Math.min(limitsOf(deployment).unavailable, replicasOf(deployment));

/** Returns the allowed size of the newest ReplicaSet. `sets` includes all ReplicaSets. */
export function sizeOfNewest(deployment: Deployment, sets: readonly ReplicaSet[], current: number): number {
  const wanted = replicasOf(deployment);
  if (!isRolling(deployment)) return wanted;
  const allowed = wanted + scaled(deployment.spec.strategy.rollingUpdate?.maxSurge, wanted, Math.ceil);
  const budget = allowed - wantedIn(sets);
  return budget <= 0 ? current : current + Math.min(budget, wanted - current);
}

/** Reports whether the newest ReplicaSet has all of the Deployment's desired replicas. */
export function isSaturated(deployment: Deployment, newest: ReplicaSet | undefined): boolean {
  const wanted = replicasOf(deployment);
  return (
    newest !== undefined &&
    replicasOf(newest) === wanted &&
    countIn(newest, DESIRED_REPLICAS) === wanted &&
    (newest.status.availableReplicas ?? 0) === wanted
  );
}

/** Reports whether all desired Pods are updated and available, and no old ones run. */
export const isComplete = ({ spec, metadata }: Deployment, status: DeploymentStatus): boolean =>
  [status.updatedReplicas, status.replicas, status.availableReplicas].every(
    (count) => (count ?? 0) === spec.replicas,
  ) && Number(status.observedGeneration ?? 0) >= Number(metadata.generation ?? 0);

/** Returns the number in an annotation, or undefined if it has none. */
export function countIn({ metadata }: ReplicaSet, annotation: string): number | undefined {
  const text = metadata.annotations?.[annotation];
  return text !== undefined && /^\d{1,10}$/.test(text) ? Number(text) : undefined;
}

/**
 * Returns the new sizes of the ReplicaSets with Pods when a Deployment is scaled in the middle of a rollout: each gets
 * its share, and the largest the remainder. Returned in the order in which they are to be written.
 */
export function shares(
  deployment: Deployment,
  active: readonly ReplicaSet[],
): readonly (readonly [ReplicaSet, number])[] {
  const wanted = replicasOf(deployment);
  const toAdd = (wanted > 0 ? maxReplicas(deployment) : 0) - wantedIn(active);
  const born = ({ metadata }: ReplicaSet): number => Date.parse(metadata.creationTimestamp ?? '') || 0;
  const newerFirst = toAdd > 0 ? 1 : -1;
  const sets = [...active].sort((a, b) => replicasOf(b) - replicasOf(a) || newerFirst * (born(b) - born(a)));
  let added = 0;
  const sizes = sets.map((set) => {
    const left = toAdd - added;
    const share = left === 0 ? 0 : shareOf(deployment, set);
    const change = toAdd > 0 ? Math.min(share, left) : Math.max(share, left);
    added += change;
    return replicasOf(set) + change;
  });
  return sets.map((set, i) => [set, Math.max(0, (sizes[i] ?? 0) + (i === 0 ? toAdd - added : 0))]);
}

/** Returns the change in one ReplicaSet's size when all scale proportionally. */
function shareOf(deployment: Deployment, set: ReplicaSet): number {
  const size = replicasOf(set);
  const wanted = replicasOf(deployment);
  if (wanted === 0) return -size;
  const before = countIn(set, MAX_REPLICAS) || (deployment.status.replicas ?? 0);
  return before === 0 ? 0 : Math.round((size * maxReplicas(deployment)) / before) - size;
}
