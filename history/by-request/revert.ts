import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { isEmpty } from '../../apiserver/apply/field-set.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { counted } from '../../base/counted.ts';
import { type ApiAnswer, successOf } from '../../kube-client/client.ts';
import { KUBE_CLIENT_LIMITS } from '../../kube-client/limits.ts';
import { changesBetween } from '../../kube-client/objects/changes.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import type { PastCluster } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { consequenceLines } from '../harms.ts';
import type { Consequences, ObjectName, RevertPlan, RevertStep, UndeleteReport } from '../reports.ts';
import { resourceText } from '../reports.ts';
import { REVERT_MANAGER, revertedFields } from '../revert/undo.ts';
import { collectionPath } from './requests.ts';

type Parameters = Readonly<Record<string, string | undefined>>;

/** Returns the writes that reverse some changes. Errors: StatusError. */
export const planRevert = async (cluster: PastCluster, parameters: Parameters): Promise<RevertPlan> =>
  (await cluster.ask('revert', parameters)) as RevertPlan;

/** Returns the steps that are left after a revert, once controllers have had a moment to react. Errors: StatusError. */
export async function compareAgain(cluster: PastCluster, parameters: Parameters): Promise<Pick<RevertPlan, 'steps'>> {
  await pause(KUBE_CLIENT_LIMITS.revertSettleMs);
  try {
    return await planRevert(cluster, parameters);
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    // The named object or namespace did not exist then, and the revert has deleted it.
    if (error.status === 404) return { steps: [] };
    throw new StatusError(500, `the writes were sent, but their result cannot be compared: ${error.message}`);
  }
}

/** Returns the object of a step as it is, and as an update would leave it. */
export const objectsOf = ({ current, wanted = '{}' }: RevertStep): readonly [StoredObject, StoredObject] => [
  current as StoredObject,
  JSON.parse(wanted) as StoredObject,
];

/** Returns the consequences and the notes of a step or of a restored object, as sentences. */
export const notesOf = (one: Consequences & { readonly notes: readonly string[] }): readonly string[] => [
  ...consequenceLines(one),
  ...one.notes,
];

/** Runs an undelete, and words each object's consequences among its notes. Errors: StatusError. */
export async function undeleteWithNotes(cluster: PastCluster, parameters: Parameters): Promise<UndeleteReport> {
  const report = (await cluster.ask('undelete', parameters)) as UndeleteReport;
  return { ...report, objects: report.objects.map((one) => ({ ...one, notes: notesOf(one) })) };
}

/** Returns the query of an update whose fields keep the managers that the body names. */
export const revertQuery = (fieldManager: string): string => `fieldManager=${fieldManager}&keepManagedFields=true`;

export interface StepResult extends Consequences {
  /** `changed`: the object is no longer as the plan showed it, and was left alone. */
  readonly result: 'done' | 'changed' | 'failed';
  readonly notes: readonly string[];
}

export interface StepOptions {
  /** Those of the plan, with `to` as a revision. */
  readonly parameters: Parameters;
  readonly dryRun: boolean;
}

/** Performs one step as the client's user, with ordinary requests. Errors: StatusError if no server responds. */
export async function performStep(cluster: PastCluster, step: RevertStep, options: StepOptions): Promise<StepResult> {
  try {
    return await (step.action === 'undelete' ? undelete(cluster, step, options) : write(cluster, step, options));
  } catch (error) {
    if (!(error instanceof StatusError) || error.status === 502 || error.status === 401) throw error;
    return { result: 'failed', notes: [error.message] };
  }
}

/** The result of a step that is left out because the user has not seen what it would do now. */
export const CHANGED: StepResult = { result: 'changed', notes: ['it has changed since the diff'] };

const IMMUTABLE: StepResult = { result: 'failed', notes: ['it is immutable: delete it, and revert again'] };

/** Identifies an object among those of a plan. */
export const idOf = ({ group, resource, namespace, name }: ObjectName): string =>
  [group, resource, namespace, name].join('/');

/** Reports whether a newer step has the same action, and takes along only what was shown or is generated and harmless. */
export function isCovered(shown: RevertStep, next: RevertStep | undefined): boolean {
  if (next?.action !== shown.action || (next.action === 'delete' && (next.hidden ?? 0) > (shown.hidden ?? 0)))
    return false;
  const seen = new Set(shown.consequences?.map(idOf));
  return (next.consequences ?? []).every((one) => seen.has(idOf(one)) || (one.isGenerated && one.harms.length === 0));
}

const nameOf = ({ group, resource, namespace, name }: RevertStep): Parameters => ({ group, resource, namespace, name });

async function undelete(
  cluster: PastCluster,
  step: RevertStep,
  { parameters, dryRun }: StepOptions,
): Promise<StepResult> {
  const { to: at, timeline, allow } = parameters;
  const request = { ...nameOf(step), at, timeline, allow, dryRun: dryRun ? 'All' : undefined };
  const { objects, blocked } = (await cluster.ask('undelete', request)) as UndeleteReport;
  const others = objects.slice(1).filter(({ outcome }) => outcome === 'restored').length;
  const notes = [
    ...(others === 0 || blocked ? [] : [`with ${counted(others, 'other object')}`]),
    ...objects.flatMap((one) => one.notes.map((note) => `${resourceText(one)}/${one.name}: ${note}`)),
  ];
  const restored = objects.filter(({ outcome }) => outcome === 'restored');
  const hasFailed = objects.some(({ outcome }) => outcome === 'failed');
  return {
    result: blocked ? 'changed' : hasFailed ? 'failed' : 'done',
    notes,
    consequences: restored.flatMap(({ consequences = [] }) => consequences),
    hidden: restored.reduce((sum, { hidden = 0 }) => sum + hidden, 0),
  };
}

/** Every write is conditional on the planned version. Controllers keep writing, so their changes are planned again. */
async function write(
  cluster: PastCluster,
  shown: RevertStep,
  { parameters, dryRun }: StepOptions,
): Promise<StepResult> {
  const alone = { ...parameters, labelSelector: undefined, release: undefined, ...nameOf(shown) };
  const planAgain = async (scope: Parameters): Promise<RevertStep | undefined> =>
    (await planRevert(cluster, scope)).steps.find((next) => isSameStep(shown, next));
  let step: RevertStep | undefined = shown;
  for (let attempt = 1; step !== undefined && attempt <= KUBE_CLIENT_LIMITS.revertAttempts; attempt++) {
    const answer = await send(cluster, step, dryRun);
    if (answer.status === 404 && step.action === 'delete') return { result: 'done', notes: [] };
    if (answer.status !== 409 && answer.status !== 404) {
      if (answer.status === 422 && step.current?.['immutable'] === true) return IMMUTABLE;
      const written = successOf(answer) as KubeObject;
      if (step.wanted !== undefined && !dryRun) await returnFields(cluster, step, written);
      return { result: 'done', notes: [] };
    }
    const version: string | undefined = step.current?.metadata?.resourceVersion;
    // The plan of one object is quick, but a step may depend on the rest of the selection.
    step = (await planAgain(alone)) ?? (await planAgain(parameters));
    if (step?.current?.metadata?.resourceVersion === version) successOf(answer);
  }
  return CHANGED;
}

/** kube-apiserver gives the changed fields to the writer, with whom their managers' next apply would conflict. */
async function returnFields({ api }: PastCluster, step: RevertStep, written: KubeObject): Promise<void> {
  if (isEmpty(revertedFields(written))) return;
  const { managedFields = [] } = objectsOf(step)[1].metadata;
  const body = {
    metadata: { uid: written.metadata?.uid, managedFields: managedFields.length > 0 ? managedFields : [{}] },
  };
  const contentType = 'application/merge-patch+json';
  successOf(await api.send({ method: 'PATCH', path: pathOf(step), contentType, body, repeatable: true }));
}

const pathOf = ({ resource, namespace, name, current }: RevertStep): string =>
  `${collectionPath(current?.apiVersion ?? '', resource, namespace)}/${encodeURIComponent(name)}`;

function send(cluster: PastCluster, step: RevertStep, dryRun: boolean): Promise<ApiAnswer> {
  const { current, wanted } = step;
  const path = pathOf(step);
  if (wanted !== undefined) {
    const query = `${revertQuery(REVERT_MANAGER)}${dryRun ? '&dryRun=All' : ''}`;
    return cluster.api.send({ method: 'PUT', path: `${path}?${query}`, body: wanted });
  }
  const { uid, resourceVersion } = current?.metadata ?? {};
  const options = { preconditions: { uid, resourceVersion }, propagationPolicy: 'Background' };
  const body = { apiVersion: 'v1', kind: 'DeleteOptions', ...options, ...(dryRun && { dryRun: ['All'] }) };
  return cluster.api.send({ method: 'DELETE', path, body });
}

/** Reports whether a newer plan does what the user has seen: it keeps all that has changed in between. */
function isSameStep(shown: RevertStep, next: RevertStep): boolean {
  if (idOf(next) !== idOf(shown) || !isCovered(shown, next)) return false;
  const [oldCurrent, oldWanted] = objectsOf(shown);
  const [current, wanted] = objectsOf(next);
  const changes = changesBetween(oldCurrent, current);
  if (shown.action === 'delete') return changes.every(({ path }) => /^status\b/.test(path));
  return isDeepStrictEqual(new Set(changes), new Set(changesBetween(oldWanted, wanted)));
}
