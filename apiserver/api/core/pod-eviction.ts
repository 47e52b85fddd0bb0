import { ApiError, badRequest, conflict, fieldInvalid, forbidden, invalid, type StatusCause } from '../../errors.ts';
import type { Cluster, Subresource } from '../../registry/subresource.ts';
import { copyJson } from '../../scheme/defaults.ts';
import type { JsonObject, KubeObject } from '../../scheme/json.ts';
import { selects, validateLabelSelector } from '../meta/label-selector.ts';
import { type Eviction, eviction } from '../policy/eviction.ts';
import type { PodDisruptionBudget } from '../policy/pod-disruption-budget.ts';
import { actionStatus } from './action-status.ts';
import type { Pod } from './pod.ts';
import { setPodCondition } from './pod-conditions.ts';

const PODS = { group: '', version: 'v1', plural: 'pods' };
const BUDGETS = { group: 'policy', version: 'v1', plural: 'poddisruptionbudgets' };
/** More evicted Pods that still exist mean that no controller maintains the budget. Source: MaxDisruptedPodSize. */
const MAX_DISRUPTED_PODS = 2000;
/** Attempts to evict a pending Pod that others keep changing. Source: EvictionsRetry. */
const MAX_ATTEMPTS = 20;

/**
 * `/eviction`: deletes a Pod unless its disruption budget forbids it. Source: Kubernetes registry/core/pod/storage
 * EvictionREST.
 */
export const evictionOf = (): Subresource => ({
  type: 'action',
  name: 'eviction',
  verbs: ['create'],
  writesAsServer: true,
  kind: { group: 'policy', version: 'v1', kind: 'Eviction', schema: eviction, otherVersions: ['policy/v1beta1'] },
  create: async (body, parent, { dryRun, cluster, features }) => {
    const pod = parent as Pod;
    const wanted = body as Eviction;
    const options = deletionOf(wanted, pod.metadata.name ?? '', dryRun);
    return actionStatus(await evict(pod, options, cluster), features);
  },
});

interface Deletion {
  readonly options: JsonObject;
  readonly dryRun: boolean;
  /** The resource version that the client requires the Pod to have. */
  readonly resourceVersion: string | undefined;
}

function deletionOf({ metadata, deleteOptions }: Eviction, name: string, dryRun: boolean): Deletion {
  if (metadata.name !== name) throw badRequest('name in URL does not match name in Eviction object');
  if (deleteOptions?.ignoreStoreReadErrorWithClusterBreakingPotential === true) {
    const why = 'can not be set for pod eviction, try after removing the option';
    const field = 'deleteOptions.ignoreStoreReadErrorWithClusterBreakingPotential';
    throw invalid({ group: 'policy', kind: 'Eviction' }, name, [fieldInvalid(field, true, why)]);
  }
  const { dryRun: own = [], apiVersion: _version, kind: _kind, ...options } = deleteOptions ?? { dryRun: [] };
  if (dryRun && own.length > 0 && own.join() !== 'All')
    throw new ApiError(500, '', `Non-matching dry-run options in request and content: [All] and [${own.join(' ')}]`);
  const isDry = dryRun || own.length > 0;
  return {
    options: { ...(options as JsonObject), dryRun: isDry },
    dryRun: isDry,
    resourceVersion: deleteOptions?.preconditions?.resourceVersion,
  };
}

/** Returns the resource version of the deletion. */
async function evict(pod: Pod, deletion: Deletion, cluster: Cluster, attempt = 1): Promise<string | undefined> {
  const { phase } = pod.status;
  const hasEnded = phase === 'Succeeded' || phase === 'Failed' || Boolean(pod.metadata.deletionTimestamp);
  if (hasEnded || phase === 'Pending') {
    try {
      return await remove(pod, deletion, { isHeld: !hasEnded, cluster });
    } catch (error) {
      if (!isConflict(error) || hasEnded || deletion.resourceVersion !== undefined || attempt === MAX_ATTEMPTS)
        throw error;
    }
    // The Pod has changed and may be running now, in which case its budget counts.
    const { namespace = '', name = '' } = pod.metadata;
    return evict((await cluster.read(PODS, namespace, name)) as Pod, deletion, cluster, attempt + 1);
  }
  const budgets = await budgetsOf(pod, cluster);
  if (budgets.length > 1) throw new ApiError(500, '', SEVERAL_BUDGETS);
  const [budget] = budgets;
  const isFree = budget === undefined || mayGoUnready(pod, budget);
  if (!isFree) await takeFrom(budget, pod, deletion, cluster);
  const isHeld = isFree && budget !== undefined;
  try {
    return await remove(pod, deletion, { isHeld, cluster });
  } catch (error) {
    const isOurs = isHeld && deletion.resourceVersion === undefined;
    if (isOurs && isConflict(error)) throw stillCounting(budget.metadata.name ?? '');
    throw error;
  }
}

const isConflict = (error: unknown): boolean => error instanceof ApiError && error.reason === 'Conflict';

const SEVERAL_BUDGETS =
  'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.';

/**
 * Records the reason for the eviction on the Pod, and deletes it. `isHeld`: delete only the version that was checked.
 */
async function remove(
  pod: Pod,
  { options, dryRun, resourceVersion }: Deletion,
  { isHeld, cluster }: { readonly isHeld: boolean; readonly cluster: Cluster },
): Promise<string | undefined> {
  const object = pod as KubeObject;
  const version = resourceVersion ?? (isHeld ? pod.metadata.resourceVersion : undefined);
  const preconditions = { ...(options['preconditions'] as JsonObject | undefined) };
  if (version !== undefined) preconditions['resourceVersion'] = version;
  if (!dryRun) {
    const marked = await cluster.update(PODS, object, (current) => {
      const next = copyJson(current);
      const { metadata, status } = next as Pod;
      checkPreconditions(metadata, preconditions);
      metadata.resourceVersion = version ?? '';
      setPodCondition(
        status,
        {
          type: 'DisruptionTarget',
          status: 'True',
          reason: 'EvictionByEvictionAPI',
          message: 'Eviction API: evicting',
        },
        cluster.now(),
      );
      return next;
    });
    if (version !== undefined) preconditions['resourceVersion'] = (marked as Pod).metadata.resourceVersion ?? '';
  }
  return cluster.delete(PODS, object, { ...options, preconditions });
}

/** Errors: ApiError 409, with kube-apiserver's messages for evictions. */
function checkPreconditions({ name = '', uid, resourceVersion }: Pod['metadata'], wanted: JsonObject): void {
  const refuse = (what: string, expected: unknown, found: unknown, end: string): never => {
    const why = `the ${what} in the precondition (${expected}) does not match the ${what} in record (${found}). The object might have been ${end}`;
    throw conflict({ group: '', resource: 'Pod' }, name, why);
  };
  if (wanted['uid'] && wanted['uid'] !== uid) refuse('UID', wanted['uid'], uid, 'deleted and then recreated');
  if (wanted['resourceVersion'] && wanted['resourceVersion'] !== resourceVersion)
    refuse('ResourceVersion', wanted['resourceVersion'], resourceVersion, 'modified');
}

async function budgetsOf({ metadata }: Pod, cluster: Cluster): Promise<readonly PodDisruptionBudget[]> {
  const all = (await cluster.list(BUDGETS, metadata.namespace ?? '')) as readonly PodDisruptionBudget[];
  return all.filter(
    ({ spec: { selector } }) => validateLabelSelector(selector, '').length === 0 && selects(selector, metadata.labels),
  );
}

/** The eviction of a Pod that is not ready does no harm as long as enough other Pods are ready. */
function mayGoUnready({ status }: Pod, { spec, status: budget }: PodDisruptionBudget): boolean {
  if (status.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true) return false;
  if (spec.unhealthyPodEvictionPolicy === 'AlwaysAllow') return true;
  return budget.currentHealthy >= budget.desiredHealthy && budget.desiredHealthy > 0;
}

/** Counts the Pod against its budget. Errors: ApiError 429 if the budget is exhausted. */
async function takeFrom(
  budget: PodDisruptionBudget,
  { metadata: { name = '' } }: Pod,
  { dryRun }: Deletion,
  cluster: Cluster,
): Promise<void> {
  if (dryRun) return checkBudget(budget);
  await cluster.update(BUDGETS, budget as KubeObject, (current) => {
    const next = copyJson(current);
    const taken = next as PodDisruptionBudget;
    checkBudget(taken);
    const { status } = taken;
    status.disruptionsAllowed--;
    status.disruptedPods = { ...status.disruptedPods, [name]: cluster.now() };
    if (status.disruptionsAllowed === 0) markExhausted(taken, cluster.now());
    return next;
  });
}

function checkBudget({ metadata, status }: PodDisruptionBudget): void {
  const { name = '', generation = 0 } = metadata;
  const refuse = (why: string): never => {
    const { code, reason, message, details } = forbidden(
      { group: 'policy', resource: 'poddisruptionbudget' },
      name,
      why,
    );
    throw new ApiError(code, reason, message, { ...details, causes: [{ reason: 'DisruptionBudget', message: why }] });
  };
  if ((status.observedGeneration ?? 0) < generation) throw stillCounting(name);
  if (status.disruptionsAllowed < 0) refuse('pdb disruptions allowed is negative');
  if (Object.keys(status.disruptedPods ?? {}).length > MAX_DISRUPTED_PODS)
    refuse('DisruptedPods map too big - too many evictions not confirmed by PDB controller');
  if (status.disruptionsAllowed === 0) throw overBudget(whyNone(name, status), 0);
}

function whyNone(name: string, status: PodDisruptionBudget['status']): string {
  const { desiredHealthy, currentHealthy, conditions = [] } = status;
  const { reason = '', message = '' } =
    conditions.find((one) => one.type === 'DisruptionAllowed' && one.status === 'False') ?? {};
  const refusal = `The disruption budget ${name} does not allow evicting pods currently`;
  if (message !== '' && reason === 'SyncFailed') return `${refusal} because it failed sync: ${message}`;
  if (currentHealthy <= desiredHealthy)
    return `The disruption budget ${name} needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`;
  return message === '' ? refusal : `${refusal} (${reason}): ${message}`;
}

const stillCounting = (name: string): ApiError =>
  overBudget(`The disruption budget ${name} is still being processed by the server.`, 10);

function overBudget(message: string, retryAfterSeconds: number): ApiError {
  const causes: readonly StatusCause[] = [{ reason: 'DisruptionBudget', message }];
  const text = "Cannot evict pod as it would violate the pod's disruption budget.";
  return new ApiError(429, 'TooManyRequests', text, {
    causes,
    ...(retryAfterSeconds === 0 ? {} : { retryAfterSeconds }),
  });
}

function markExhausted({ status }: PodDisruptionBudget, now: string): void {
  const conditions = (status.conditions ??= []);
  const at = conditions.findIndex(({ type }) => type === 'DisruptionAllowed');
  const before = conditions[at];
  const exhausted = {
    type: 'DisruptionAllowed',
    status: 'False',
    ...(status.observedGeneration === undefined ? {} : { observedGeneration: status.observedGeneration }),
    lastTransitionTime: before?.status === 'False' ? before.lastTransitionTime : now,
    reason: 'InsufficientPods',
    message: before?.message ?? '',
  };
  if (at < 0) conditions.push(exhausted);
  else conditions[at] = exhausted;
}
