import { type Deployment, deployment } from '../../../apiserver/api/apps/deployment.ts';
import { type ReplicaSet, replicaSet } from '../../../apiserver/api/apps/replica-set.ts';
import { pod } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import type { Stored } from '../../../apiserver/controller-api/informer.ts';
import { defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, ownedBy } from '../../../apiserver/controller-api/watches.ts';
import { copyJson } from '../../../apiserver/scheme/defaults.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import { claim } from '../claim.ts';
import { hasEnded } from '../core/pod-state.ts';
import { byAge, byRevision, DESIRED_REPLICAS, ROLLBACK_TO } from './deployment-revisions.ts';
import { rollBack } from './deployment-rollback.ts';
import { scale } from './deployment-scale.ts';
import { type Revisions, revisions } from './deployment-sets.ts';
import {
  countIn,
  isComplete,
  isRolling,
  isSaturated,
  maxUnavailable,
  replicasOf,
  shares,
  sizeOfNewest,
  wantedIn,
} from './deployment-sizes.ts';
import { countedStatus, hasDeadline, notePause, rolloutStatus, untilDeadlineMs } from './deployment-status.ts';

/** Rolls out the template of a Deployment by way of ReplicaSets. Source: pkg/controller/deployment. */
export const deploymentController = defineController({
  name: 'deployment',
  component: 'deployment-controller',
  watches: [
    each(deployment),
    ownedBy(deployment, replicaSet, ({ spec }) => spec.selector),
    // The strategy Recreate waits for the last old Pod to end.
    changesOf(pod, (one, caches, { now }) => {
      if (now !== undefined && !hasEnded(now)) return [];
      const { namespace = '' } = one.metadata;
      const set = caches.of(replicaSet)?.get(namespace, controllerNameOf(one, 'ReplicaSet') ?? '');
      const name = set && controllerNameOf(set, 'Deployment');
      return name === undefined ? [] : [{ namespace, name }];
    }),
  ],
  async reconcile({ namespace, name }, tools) {
    const seen = tools.get(deployment, namespace, name);
    if (seen === undefined) return;
    const one = copyJson(seen as Json) as Deployment;
    const sets = await claim(tools, deployment, one, { shape: replicaSet, selector: one.spec.selector });
    if (one.metadata.deletionTimestamp) return writeCounts(tools, one, await revisions(tools, one, sets));
    if (hasDeadline(one) && notePause(one, tools.clock.wallMs())) await writeStatus(tools, one);
    if (!one.spec.paused && one.metadata.annotations?.[ROLLBACK_TO] !== undefined)
      return rollBack(tools, one, await revisions(tools, one, sets, { create: true }));
    const found = await revisions(tools, one, sets);
    const isScaled = found.all.some((set) => {
      const desired = countIn(set, DESIRED_REPLICAS);
      return replicasOf(set) > 0 && desired !== undefined && desired !== replicasOf(one);
    });
    if (one.spec.paused || isScaled) return resize(tools, one, found);
    return isRolling(one) ? roll(tools, one, sets) : recreate(tools, one, { sets, found });
  },
});

const controllerNameOf = ({ metadata }: Stored, kind: string): string | undefined =>
  metadata.ownerReferences?.find((owner) => owner.controller && owner.kind === kind)?.name;

/** Changes sizes without going on with a rollout. */
async function resize(tools: Tools, one: Deployment, found: Revisions): Promise<void> {
  const { newest, old, all } = found;
  const active = all.filter((set) => replicasOf(set) > 0);
  const only = active.length > 1 ? undefined : (active[0] ?? newest ?? [...old].sort(byAge).at(-1));
  if (only !== undefined) await scale(tools, one, only, replicasOf(one));
  else if (isSaturated(one, newest)) {
    for (const set of active) if (set !== newest) await scale(tools, one, set, 0);
  } else if (isRolling(one)) {
    for (const [set, size] of shares(one, active)) await scale(tools, one, set, size, { always: true });
  }
  if (one.spec.paused && one.metadata.annotations?.[ROLLBACK_TO] === undefined) await cleanUp(tools, one, old);
  await writeCounts(tools, one, found);
}

/** Performs one RollingUpdate step: adds new Pods as the surge allows, or removes old ones as availability allows. */
async function roll(tools: Tools, one: Deployment, sets: readonly ReplicaSet[]): Promise<void> {
  const found = await revisions(tools, one, sets, { create: true });
  const { newest, old, all } = found;
  if (newest !== undefined) {
    const size = replicasOf(newest);
    const next = size > replicasOf(one) ? replicasOf(one) : sizeOfNewest(one, all, size);
    const isMoving = (next !== size && (await scale(tools, one, newest, next))) || (await shrinkOld(tools, one, found));
    if (!isMoving && isComplete(one, one.status)) await cleanUp(tools, one, old);
  }
  await writeProgress(tools, one, found);
}

/**
 * Scales down old revisions: first their unavailable Pods, then as many as availability allows. Reports whether it did.
 */
async function shrinkOld(tools: Tools, one: Deployment, { newest, old, all }: Revisions): Promise<boolean> {
  const active = old.filter((set) => replicasOf(set) > 0).sort(byAge);
  if (active.length === 0 || newest === undefined) return false;
  const minAvailable = replicasOf(one) - maxUnavailable(one);
  const unavailableNew = replicasOf(newest) - (newest.status.availableReplicas ?? 0);
  let budget = wantedIn(all) - minAvailable - unavailableNew;
  if (budget <= 0) return false;
  const sizes = new Map(active.map((set) => [set, replicasOf(set)]));
  const shrink = (set: ReplicaSet, by: number): void => void sizes.set(set, (sizes.get(set) ?? 0) - by);
  for (const set of active) {
    const unhealthy = Math.min(budget, replicasOf(set) - (set.status.availableReplicas ?? 0));
    if (unhealthy <= 0) continue;
    shrink(set, unhealthy);
    budget -= unhealthy;
  }
  // A ReplicaSet that was just scaled down still reports the Pods that it is about to delete.
  const staying = all.reduce((sum, set) => sum + Math.min(replicasOf(set), set.status.availableReplicas ?? 0), 0);
  let surplus = staying - minAvailable;
  for (const set of active) {
    const by = Math.min(surplus, sizes.get(set) ?? 0);
    if (by <= 0) continue;
    shrink(set, by);
    surplus -= by;
  }
  let hasShrunk = false;
  for (const [set, size] of sizes) hasShrunk = (await scale(tools, one, set, size)) || hasShrunk;
  return hasShrunk;
}

/** Implements the Recreate strategy: all old Pods terminate before the first new one starts. */
async function recreate(
  tools: Tools,
  one: Deployment,
  { sets, found }: { readonly sets: readonly ReplicaSet[]; readonly found: Revisions },
): Promise<void> {
  let hasShrunk = false;
  for (const set of found.old) hasShrunk = (await scale(tools, one, set, 0)) || hasShrunk;
  const isRunning = found.old.some(
    (set) => set.status.replicas > 0 || tools.controlledBy(pod, set).some((each) => !hasEnded(each)),
  );
  if (hasShrunk || isRunning) return writeProgress(tools, one, found);
  const ready = found.newest === undefined ? await revisions(tools, one, sets, { create: true }) : found;
  if (ready.newest !== undefined) await scale(tools, one, ready.newest, replicasOf(one));
  if (isComplete(one, one.status)) await cleanUp(tools, one, ready.old);
  await writeProgress(tools, one, ready);
}

/** Deletes old revisions above the limit; those with Pods stay. */
async function cleanUp(tools: Tools, { spec }: Deployment, old: readonly ReplicaSet[]): Promise<void> {
  const kept = spec.revisionHistoryLimit ?? Number.POSITIVE_INFINITY;
  const alive = old.filter(({ metadata }) => !metadata.deletionTimestamp).sort(byRevision);
  for (const set of alive.slice(0, Math.max(0, alive.length - kept))) {
    const isSeen = Number(set.metadata.generation ?? 0) <= Number(set.status.observedGeneration ?? 0);
    if (set.status.replicas === 0 && replicasOf(set) === 0 && isSeen) await tools.remove(replicaSet, set);
  }
}

function writeCounts(tools: Tools, one: Deployment, { newest, all }: Revisions): Promise<void> {
  const status = countedStatus(one, all, { newest, nowMs: tools.clock.wallMs(), features: tools.features });
  return same(status, one.status) ? Promise.resolve() : writeStatus(tools, { ...one, status });
}

async function writeProgress(tools: Tools, one: Deployment, { newest, all }: Revisions): Promise<void> {
  const { clock, ageMs, features } = tools;
  const status = rolloutStatus(one, all, { newest, nowMs: clock.wallMs(), ageMs, features });
  if (!same(status, one.status)) return writeStatus(tools, { ...one, status });
  const waitMs = untilDeadlineMs(one, status, ageMs);
  if (waitMs !== undefined) tools.again(waitMs);
}

async function writeStatus(tools: Tools, one: Deployment): Promise<void> {
  const { status } = one;
  await tools.update<Deployment>(deployment, one, (draft) => void (draft.status = status), { subresource: 'status' });
}
