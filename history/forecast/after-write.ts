import type { DaemonSet } from '../../apiserver/api/apps/daemon-set.ts';
import type { Deployment } from '../../apiserver/api/apps/deployment.ts';
import type { ReplicaSet } from '../../apiserver/api/apps/replica-set.ts';
import type { StatefulSet } from '../../apiserver/api/apps/stateful-set.ts';
import type { HorizontalPodAutoscaler } from '../../apiserver/api/autoscaling/horizontal-pod-autoscaler-v1.ts';
import type { CronJob } from '../../apiserver/api/batch/cron-job.ts';
import type { Job } from '../../apiserver/api/batch/job.ts';
import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { ReplicationController } from '../../apiserver/api/core/replication-controller.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { selects } from '../../apiserver/api/meta/label-selector.ts';
import { sameJson } from '../../apiserver/patch/json-patch.ts';
import type { JsonObject, KubeObject } from '../../apiserver/scheme/json.ts';
import type { LabelSelector } from '../../apiserver/scheme/meta-v1.ts';
import { hasController, hasEnded, isTerminating } from '../undelete/item.ts';
import { endOfJob } from './finished-work.ts';
import { controllerOf, isReadable, type Kind, type Known, type Model, type Removal, versionsOf } from './model.ts';
import { claimsOfMembers, releasedVolume } from './volumes.ts';

type Removals = Promise<readonly Removal[]>;

/**
 * Returns the objects that controllers may delete directly because one is updated to `next`, or restored. Where a
 * controller chooses among several, all are returned. Errors: ApiError.
 */
export async function afterWrite(model: Model, known: Known, next: KubeObject): Removals {
  const { builtIn, kind } = known.definition;
  const rule = builtIn && isReadable(known) ? RULES[kind as Kind] : undefined;
  return (await rule?.(model, known as never, next as never)) ?? [];
}

const RULES: Partial<Record<Kind, (model: Model, known: never, next: never) => Removals>> = {
  CronJob: cronJob,
  DaemonSet: daemonSet,
  Deployment: deployment,
  HorizontalPodAutoscaler: autoscaler,
  Job: job,
  Node: node,
  PersistentVolume: releasedVolume,
  Pod: pod,
  ReplicaSet: async (model, known, next) => [
    ...(await replicaSet(model, known, next)),
    ...(await joined(model, known, next, ['Deployment'])),
  ],
  ReplicationController: replicaSet,
  Service: service,
  StatefulSet: statefulSet,
};

/** An object without a controller is a user's own, which nothing creates again. */
const candidates = (targets: readonly Known[]): readonly Removal[] =>
  targets.map((target) => ({ target, isUncertain: true, ...(hasController(target.object) && { nature: 'turnover' }) }));

const changes = <T extends { readonly spec: JsonObject }>(
  { object }: Known<T>,
  next: T,
  ...fields: readonly (keyof T['spec'] & string)[]
): boolean => fields.some((field) => !sameJson(object.spec[field], next.spec[field]));

const isActive = ({ object }: Known<Pod>): boolean => !hasEnded(object) && !isTerminating(object);

/** Returns the objects of a kind that an owner controls, or adopts by a selector. */
async function membersOf<T extends KubeObject = KubeObject>(
  model: Model,
  owner: Known,
  kind: Kind,
  selector?: LabelSelector | null,
): Promise<readonly Known<T>[]> {
  const uid = owner.object.metadata?.uid;
  const own = uid ? await model.controlledBy<T>(kind, owner.namespace, uid) : [];
  const adopted = (await model.controlledBy<T>(kind, owner.namespace, '')).filter((one) =>
    versionsOf<KubeObject>(one).some(({ metadata }) => selects(selector, metadata?.labels)),
  );
  return [...own, ...adopted];
}

/** Returns the number of replicas that a workload's autoscalers leave it at most. */
async function replicasOf(model: Model, { definition, namespace, name }: Known, wanted = 1): Promise<number> {
  return (await model.all<HorizontalPodAutoscaler>('HorizontalPodAutoscaler', namespace))
    .flatMap((one) => versionsOf(one))
    .filter(({ spec: { scaleTargetRef: target } }) => target.kind === definition.kind && target.name === name)
    .reduce((least, { spec }) => Math.min(least, spec.maxReplicas), wanted);
}

async function deployment(model: Model, known: Known<Deployment>, next: Deployment): Removals {
  const sets = await membersOf<ReplicaSet>(model, known, 'ReplicaSet', next.spec.selector);
  const groups = [];
  for (const set of sets) groups.push(await membersOf<Pod>(model, set, 'Pod'));
  const pods = groups.flat();
  const mayRoll =
    changes(known, next, 'template', 'paused') ||
    sets.some(({ isRestored }) => isRestored && !known.isRestored) ||
    groups.filter((group) => group.some(isActive)).length > 1 ||
    sets.some(({ object }) => !hasController(object) && !sameJson(object.spec.template.spec, next.spec.template.spec));
  const shrinks = pods.filter(isActive).length > (await replicasOf(model, known, next.spec.replicas));
  const idle = sets.filter(({ object }) => mayRoll || object.spec.replicas === 0);
  const pruned = idle.length > (next.spec.revisionHistoryLimit ?? Number.POSITIVE_INFINITY) ? idle : [];
  return candidates([...(mayRoll || shrinks ? pods : []), ...pruned]);
}

type Replicated = ReplicaSet | ReplicationController;

const selectorOf = ({ definition }: Known, { spec: { selector } }: Replicated): LabelSelector =>
  (definition.kind === 'ReplicationController' ? { matchLabels: selector } : selector) as LabelSelector;

async function replicaSet(model: Model, known: Known<Replicated>, next: Replicated): Removals {
  const pods = (await membersOf<Pod>(model, known, 'Pod', selectorOf(known, next))).filter(isActive);
  return pods.length > (await replicasOf(model, known, next.spec.replicas)) ? candidates(pods) : [];
}

async function pod(model: Model, known: Known<Pod>, next: Pod): Removals {
  const removals = await joined(model, known, next, ['ReplicaSet', 'ReplicationController', 'StatefulSet']);
  if (!known.isRestored || !(await isEvictedFromNode(model, next))) return removals;
  return [...removals, { target: known, isUncertain: true, nature: 'turnover' }];
}

/** A running workload of some kinds that adopts an object, or gets it back, may then have too many. */
async function joined(model: Model, known: Known, next: KubeObject, kinds: readonly Kind[]): Removals {
  const controller = controllerOf(next);
  const groups = [];
  for (const kind of kinds) {
    for (const set of await model.all<Replicated>(kind, known.namespace)) {
      if (set.isRestored) continue;
      const isJoined = controller
        ? controller.uid === set.object.metadata.uid
        : selects(selectorOf(set, set.object), next.metadata?.labels);
      for (const version of isJoined ? versionsOf(set) : []) groups.push(await afterWrite(model, set, version));
    }
  }
  return groups.flat();
}

async function statefulSet(model: Model, known: Known<StatefulSet>, next: StatefulSet): Removals {
  const { selector, ordinals, replicas, persistentVolumeClaimRetentionPolicy: policy } = next.spec;
  const ordinalOf = ({ name }: Known): number => Number(name.slice(known.name.length + 1));
  const pods = (await membersOf(model, known, 'Pod', selector)).filter(
    (pod) => pod.name === `${known.name}-${ordinalOf(pod)}`,
  );
  const first = ordinals?.start ?? 0;
  const end = first + (await replicasOf(model, known, replicas));
  const surplus = pods.filter((pod) => ordinalOf(pod) < first || ordinalOf(pod) >= end);
  const claims = policy?.whenScaled === 'Delete' ? await claimsOfMembers(model, next, surplus) : [];
  return [
    // Even if the volume is retained, the next Pod of that name gets an empty one.
    ...claims.map((target): Removal => ({ target, nature: 'data' })),
    ...candidates(surplus).map((removal) => ({ ...removal, isUncertain: false })),
    ...(await rollout(model, known, next, pods)),
  ];
}

async function daemonSet(model: Model, known: Known<DaemonSet>, next: DaemonSet): Removals {
  return rollout(model, known, next, await membersOf(model, known, 'Pod', next.spec.selector));
}

async function rollout(
  model: Model,
  known: Known<StatefulSet | DaemonSet>,
  next: StatefulSet | DaemonSet,
  pods: readonly Known[],
): Removals {
  const revisions = await membersOf(model, known, 'ControllerRevision', next.spec.selector);
  const adoptsOthers = revisions.length > 1 && pods.some(({ object }) => !hasController(object));
  const mayRoll = changes(known, next, 'template', 'updateStrategy') || adoptsOthers;
  const mayPrune =
    (mayRoll || changes(known, next, 'revisionHistoryLimit')) &&
    revisions.length > (next.spec.revisionHistoryLimit ?? Number.POSITIVE_INFINITY);
  return [...(mayRoll ? pods : []), ...(mayPrune ? revisions : [])].map((target) => ({
    target,
    isUncertain: true,
    nature: 'turnover',
  }));
}

/** With other bounds or metrics, an autoscaler may go down to its minimum. */
async function autoscaler(
  model: Model,
  known: Known<HorizontalPodAutoscaler>,
  { spec }: HorizontalPodAutoscaler,
): Removals {
  if (!known.isRestored && sameJson(known.object.spec, spec)) return [];
  const target = await model.find(spec.scaleTargetRef, known.namespace);
  if (target === undefined || target.definition === known.definition) return [];
  const groups = [];
  for (const one of versionsOf(target) as readonly Partial<ReplicaSet>[])
    if (one.spec?.replicas)
      groups.push(
        await afterWrite(model, target, {
          ...one,
          spec: { ...one.spec, replicas: spec.minReplicas ?? 1 },
        } as KubeObject),
      );
  return groups.flat().map((removal) => ({ ...removal, isUncertain: true }));
}

async function job(model: Model, known: Known<Job>, next: Job): Removals {
  const { ttlSecondsAfterFinished: ttl = Number.POSITIVE_INFINITY } = next.spec;
  const isFinished = endOfJob(next) !== undefined;
  const oldTtl = known.isRestored && isFinished ? undefined : known.object.spec.ttlSecondsAfterFinished;
  if (ttl < (oldTtl ?? Number.POSITIVE_INFINITY)) return [{ target: known, isUncertain: true, nature: 'turnover' }];
  if (
    isFinished ||
    !changes(known, next, 'suspend', 'parallelism', 'completions', 'activeDeadlineSeconds', 'backoffLimit')
  )
    return [];
  return candidates((await membersOf<Pod>(model, known, 'Pod')).filter(isActive));
}

async function cronJob(model: Model, known: Known<CronJob>, next: CronJob): Removals {
  const { successfulJobsHistoryLimit = 3, failedJobsHistoryLimit = 1, concurrencyPolicy, suspend } = next.spec;
  const jobs = await membersOf<Job>(model, known, 'Job');
  const beyond = (end: string | undefined, limit: number): readonly Known[] => {
    const group = jobs.filter(({ object }) => endOfJob(object) === end);
    return group.length > limit ? group : [];
  };
  const mayStart =
    !suspend && changes(known, next, 'suspend', 'schedule', 'timeZone', 'concurrencyPolicy', 'startingDeadlineSeconds');
  return candidates([
    ...beyond('Complete', successfulJobsHistoryLimit - Number(mayStart)),
    ...beyond('Failed', failedJobsHistoryLimit - Number(mayStart)),
    ...(mayStart && concurrencyPolicy === 'Replace' ? beyond(undefined, 0) : []),
  ]);
}

/** A taint evicts Pods, and other labels may end those of DaemonSets. */
async function node(model: Model, { name, object: old }: Known<Node>, next: Node): Removals {
  const taints = (next.spec.taints ?? []).filter(
    (taint) => taint.effect === 'NoExecute' && !old.spec.taints?.some((one) => sameJson(one, taint)),
  );
  const isRelabelled = !sameJson(old.metadata.labels, next.metadata.labels);
  if (taints.length === 0 && !isRelabelled) return [];
  const pods = (await model.all<Pod>('Pod', '')).filter(({ object }) => object.spec.nodeName === name);
  return candidates(
    pods.filter(
      ({ object }) => isEvicted(object, taints) || (isRelabelled && controllerOf(object)?.kind === 'DaemonSet'),
    ),
  );
}

const isEvicted = ({ spec: { tolerations = [] } }: Pod, taints: NonNullable<Node['spec']['taints']>): boolean =>
  !taints.every((taint) =>
    tolerations.some(
      ({ key, operator, value = '', effect, tolerationSeconds }) =>
        tolerationSeconds === undefined &&
        (!effect || effect === taint.effect) &&
        (!key || key === taint.key) &&
        (operator === 'Exists' || value === (taint.value ?? '')),
    ),
  );

/** Reports whether controllers delete a Pod because its node is missing or tainted. Errors: ApiError. */
export async function isEvictedFromNode(model: Model, pod: Pod): Promise<boolean> {
  if (!pod.spec.nodeName) return false;
  const known = await model.find({ kind: 'Node', name: pod.spec.nodeName }, '');
  if (known === undefined || model.gone.has(known)) return true;
  const taints = versionsOf(known as Known<Partial<Node>>).flatMap(({ spec }) => spec?.taints ?? []);
  return isEvicted(
    pod,
    taints.filter(({ effect }) => effect === 'NoExecute'),
  );
}

async function service(model: Model, known: Known<Service>, next: Service): Removals {
  return changes(known, next, 'selector', 'ports', 'type')
    ? candidates(await membersOf(model, known, 'EndpointSlice'))
    : [];
}
