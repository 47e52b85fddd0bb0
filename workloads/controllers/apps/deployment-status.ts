import type { Deployment, DeploymentCondition, DeploymentStatus } from '../../../apiserver/api/apps/deployment.ts';
import type { ReplicaSet } from '../../../apiserver/api/apps/replica-set.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import type { AgeOf } from '../../../apiserver/controller-api/record.ts';
import { type Features, isAvailable } from '../../../apiserver/scheme/features.ts';
import { clampInt32 } from '../int32.ts';
import { availableIn, isComplete, maxUnavailable, replicasOf, wantedIn } from './deployment-sizes.ts';

/** The status of a Deployment and its conditions. Source: pkg/controller/deployment/{sync,progress}.go. */

/** The reasons of the condition Progressing that determine the next step. */
const AVAILABLE = 'NewReplicaSetAvailable';
const TIMED_OUT = 'ProgressDeadlineExceeded';
const PAUSED = 'DeploymentPaused';
/** This value means no deadline. */
const NEVER = 2 ** 31 - 1;

export const conditionOf = (status: DeploymentStatus, type: string): DeploymentCondition | undefined =>
  status.conditions?.find((condition) => condition.type === type);

export const hasDeadline = ({ spec }: Deployment): boolean =>
  spec.progressDeadlineSeconds !== undefined && spec.progressDeadlineSeconds !== NEVER;

export interface ConditionFacts {
  readonly type: 'Available' | 'Progressing' | 'ReplicaFailure';
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
}

/** Sets a condition, unless status and reason are as they were. `renew`: its time counts, so that it is written all the same. */
export function setCondition(
  status: DeploymentStatus,
  facts: ConditionFacts,
  { nowMs, renew = false }: { readonly nowMs: number; readonly renew?: boolean },
): void {
  const before = conditionOf(status, facts.type);
  if (!renew && before?.status === facts.status && before.reason === facts.reason) return;
  const now = timestamp(nowMs);
  const lastTransitionTime = before?.status === facts.status ? before.lastTransitionTime : now;
  const { type, status: state, reason, message } = facts;
  const condition = { type, status: state, lastUpdateTime: now, lastTransitionTime, reason, message };
  status.conditions = [...(status.conditions ?? []).filter((one) => one.type !== type), condition];
}

function removeCondition(status: DeploymentStatus, type: string): void {
  const left = (status.conditions ?? []).filter((one) => one.type !== type);
  if (left.length > 0) status.conditions = left;
  else delete status.conditions;
}

/** Records whether a Deployment is paused. Returns true if that changed. */
export function notePause({ spec, status }: Deployment, nowMs: number): boolean {
  const before = conditionOf(status, 'Progressing');
  if (before?.reason === TIMED_OUT || (before?.reason === PAUSED) === (spec.paused === true)) return false;
  const [reason, message] = spec.paused
    ? [PAUSED, 'Deployment is paused']
    : ['DeploymentResumed', 'Deployment is resumed'];
  setCondition(status, { type: 'Progressing', status: 'Unknown', reason, message }, { nowMs });
  return true;
}

/** The circumstances of a status. */
interface Moment {
  readonly newest: ReplicaSet | undefined;
  readonly nowMs: number;
  readonly features: Features;
}

interface Timed {
  readonly ageMs: AgeOf;
}

/** Returns the status summed over the ReplicaSets. */
export function countedStatus(
  deployment: Deployment,
  sets: readonly ReplicaSet[],
  { newest, nowMs, features }: Moment,
): DeploymentStatus {
  const sum = (of: (set: ReplicaSet) => number | undefined): number =>
    sets.reduce((all, set) => all + (of(set) ?? 0), 0);
  const available = availableIn(sets);
  const counts = {
    replicas: sum(({ status }) => status.replicas),
    updatedReplicas: newest?.status.replicas ?? 0,
    readyReplicas: sum(({ status }) => status.readyReplicas),
    availableReplicas: available,
    unavailableReplicas: Math.max(0, wantedIn(sets) - available),
  };
  const status: DeploymentStatus = { observedGeneration: deployment.metadata.generation };
  for (const [name, count] of Object.entries(counts))
    if (count > 0) status[name as keyof typeof counts] = clampInt32(count);
  const isReported = sets.every(
    (set) => !set.status.observedGeneration || set.status.terminatingReplicas !== undefined,
  );
  if (isReported && isAvailable(features, { gate: 'DeploymentReplicaSetTerminatingReplicas' }))
    status.terminatingReplicas = clampInt32(sum((set) => set.status.terminatingReplicas));
  const { conditions, collisionCount } = deployment.status;
  if (collisionCount !== undefined) status.collisionCount = collisionCount;
  if (conditions !== undefined) status.conditions = [...conditions];
  const isEnough = available >= replicasOf(deployment) - maxUnavailable(deployment);
  setCondition(
    status,
    isEnough
      ? {
          type: 'Available',
          status: 'True',
          reason: 'MinimumReplicasAvailable',
          message: 'Deployment has minimum availability.',
        }
      : {
          type: 'Available',
          status: 'False',
          reason: 'MinimumReplicasUnavailable',
          message: 'Deployment does not have minimum availability.',
        },
    { nowMs },
  );
  return status;
}

/** Like `countedStatus`, with the progress of the rollout. */
export function rolloutStatus(
  deployment: Deployment,
  sets: readonly ReplicaSet[],
  at: Moment & Timed,
): DeploymentStatus {
  const status = countedStatus(deployment, sets, at);
  if (hasDeadline(deployment)) noteProgress(deployment, status, at);
  else removeCondition(status, 'Progressing');
  const ofNewest = at.newest?.status.conditions ?? [];
  const failure = [...ofNewest, ...sets.flatMap((set) => set.status.conditions ?? [])].find(
    ({ type }) => type === 'ReplicaFailure',
  );
  if (failure === undefined) removeCondition(status, 'ReplicaFailure');
  else {
    const { status: state, reason = '', message = '' } = failure;
    const facts = { type: 'ReplicaFailure', status: state as 'True', reason, message } as const;
    setCondition(status, facts, { nowMs: Date.parse(failure.lastTransitionTime ?? '') || at.nowMs });
  }
  return status;
}

function noteProgress(
  deployment: Deployment,
  status: DeploymentStatus,
  { newest, nowMs, ageMs }: Moment & Timed,
): void {
  const before = conditionOf(deployment.status, 'Progressing');
  // The last rollout is complete, so later changes are not progress of a new one.
  if ((status.replicas ?? 0) === (status.updatedReplicas ?? 0) && before?.reason === AVAILABLE) return;
  const subject =
    newest === undefined ? `Deployment "${deployment.metadata.name}"` : `ReplicaSet "${newest.metadata.name}"`;
  const type = 'Progressing';
  if (isComplete(deployment, status)) {
    const message = `${subject} has successfully progressed.`;
    setCondition(status, { type, status: 'True', reason: AVAILABLE, message }, { nowMs });
  } else if (hasProgressed(deployment.status, status)) {
    const facts = { type, status: 'True', reason: 'ReplicaSetUpdated', message: `${subject} is progressing.` } as const;
    setCondition(status, facts, { nowMs, renew: true });
  } else if (isTimedOut(deployment, status, ageMs)) {
    const message = `${subject} has timed out progressing.`;
    setCondition(status, { type, status: 'False', reason: TIMED_OUT, message }, { nowMs });
  }
}

function hasProgressed(before: DeploymentStatus, now: DeploymentStatus): boolean {
  const old = ({ replicas = 0, updatedReplicas = 0 }: DeploymentStatus): number => replicas - updatedReplicas;
  const more = (name: 'updatedReplicas' | 'readyReplicas' | 'availableReplicas'): boolean =>
    (now[name] ?? 0) > (before[name] ?? 0);
  return more('updatedReplicas') || old(now) < old(before) || more('readyReplicas') || more('availableReplicas');
}

function isTimedOut(deployment: Deployment, status: DeploymentStatus, ageMs: AgeOf): boolean {
  const condition = conditionOf(status, 'Progressing');
  if (condition === undefined || condition.reason === AVAILABLE) return false;
  return condition.reason === TIMED_OUT || leftMs(deployment, condition, ageMs) < 0;
}

const leftMs = (deployment: Deployment, { lastUpdateTime }: DeploymentCondition, ageMs: AgeOf): number =>
  (deployment.spec.progressDeadlineSeconds ?? 0) * 1000 - ageMs(deployment, lastUpdateTime);

/** Returns the time until a stalled rollout's deadline must be checked, or undefined if no check is needed. */
export function untilDeadlineMs(deployment: Deployment, status: DeploymentStatus, ageMs: AgeOf): number | undefined {
  const condition = conditionOf(deployment.status, 'Progressing');
  if (!hasDeadline(deployment) || condition === undefined) return undefined;
  if (isComplete(deployment, status) || condition.reason === TIMED_OUT || condition.reason === AVAILABLE)
    return undefined;
  return Math.max(0, leftMs(deployment, condition, ageMs)) + 1_000;
}
