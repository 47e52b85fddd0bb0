import { isDeepStrictEqual } from 'node:util';
import type { RevertPlan, RevertStep, UndeleteReport } from '../apiserver/past/reports.ts';
import { resourceText } from '../apiserver/past/reports.ts';
import { type ApiAnswer, type KubeClient, successOf } from './client.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';
import { changesBetween } from './objects/changes.ts';
import type { StoredObject } from './objects/stored-object.ts';
import { askPast } from './past.ts';
import { StatusError } from './status-error.ts';

type Parameters = Readonly<Record<string, string | undefined>>;

/** Returns the writes that reverse some changes. Errors: StatusError. */
export const planRevert = async (api: KubeClient, parameters: Parameters): Promise<RevertPlan> =>
  (await askPast(api, 'revert', parameters)) as RevertPlan;

/** Returns the object of a step as it is, and as an update would leave it. */
export const objectsOf = ({ current, wanted = '{}' }: RevertStep): readonly [StoredObject, StoredObject] => [
  current as StoredObject,
  JSON.parse(wanted) as StoredObject,
];

/** Returns the query of an update whose fields keep the managers that the body names. */
export const revertQuery = (fieldManager: string): string => `fieldManager=${fieldManager}&keepManagedFields=true`;

export interface StepResult {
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
export async function performStep(api: KubeClient, step: RevertStep, options: StepOptions): Promise<StepResult> {
  try {
    return await (step.action === 'undelete' ? undelete(api, step, options) : write(api, step, options));
  } catch (error) {
    if (!(error instanceof StatusError) || error.status === 502 || error.status === 401) throw error;
    return { result: 'failed', notes: [error.message.replaceAll('\n', ' ')] };
  }
}

const nameOf = ({ group, resource, namespace, name }: RevertStep): Parameters => ({ group, resource, namespace, name });

async function undelete(api: KubeClient, step: RevertStep, { parameters, dryRun }: StepOptions): Promise<StepResult> {
  const { to: at, timeline } = parameters;
  const request = { ...nameOf(step), at, timeline, dryRun: dryRun ? 'All' : undefined };
  const { objects, blocked } = (await askPast(api, 'undelete', request)) as UndeleteReport;
  const others = objects.slice(1).filter(({ outcome }) => outcome === 'restored').length;
  const notes = [
    ...(others === 0 || blocked ? [] : [`with ${others} other object${others === 1 ? '' : 's'}`]),
    ...objects.flatMap((one) => one.notes.map((note) => `${resourceText(one)}/${one.name}: ${note}`)),
  ];
  const hasFailed = objects.some(({ outcome }) => outcome === 'failed');
  return { result: blocked ? 'changed' : hasFailed ? 'failed' : 'done', notes };
}

/** Every write is conditional on the planned version. Controllers keep writing, so their changes are planned again. */
async function write(api: KubeClient, shown: RevertStep, { parameters, dryRun }: StepOptions): Promise<StepResult> {
  const { to, until, manager, deleteCreated, timeline } = parameters;
  let step: RevertStep | undefined = shown;
  for (let attempt = 1; step !== undefined && attempt <= KUBE_CLIENT_LIMITS.revertAttempts; attempt++) {
    const answer = await send(api, step, dryRun);
    if (answer.status === 404 && step.action === 'delete') return { result: 'done', notes: [] };
    if (answer.status !== 409 && answer.status !== 404) {
      successOf(answer);
      return { result: 'done', notes: [] };
    }
    const { steps } = await planRevert(api, { ...nameOf(shown), to, until, manager, deleteCreated, timeline });
    const version: string | undefined = step.current?.metadata?.resourceVersion;
    step = steps.find((next) => isSameStep(shown, next));
    if (step?.current?.metadata?.resourceVersion === version) successOf(answer);
  }
  return { result: 'changed', notes: ['it has changed since the diff'] };
}

function send(api: KubeClient, step: RevertStep, dryRun: boolean): Promise<ApiAnswer> {
  const { group, resource, namespace, name, current, wanted } = step;
  const home = namespace === '' ? '' : `/namespaces/${namespace}`;
  const path = `/${group === '' ? 'api' : 'apis'}/${current?.apiVersion}${home}/${resource}/${encodeURIComponent(name)}`;
  if (wanted !== undefined) {
    const query = `${revertQuery('keelson-revert')}${dryRun ? '&dryRun=All' : ''}`;
    return api.send({ method: 'PUT', path: `${path}?${query}`, body: wanted });
  }
  const { uid, resourceVersion } = current?.metadata ?? {};
  const options = { preconditions: { uid, resourceVersion }, propagationPolicy: 'Background' };
  const body = { apiVersion: 'v1', kind: 'DeleteOptions', ...options, ...(dryRun && { dryRun: ['All'] }) };
  return api.send({ method: 'DELETE', path, body });
}

/** Reports whether a newer plan does what the user has seen: it keeps all that has changed in between. */
function isSameStep(shown: RevertStep, next: RevertStep): boolean {
  if (next.action !== shown.action) return false;
  const [[oldCurrent, oldWanted], [current, wanted]] = [objectsOf(shown), objectsOf(next)];
  const changes = changesBetween(oldCurrent, current);
  if (shown.action === 'delete') return changes.every(({ path }) => /^status\b/.test(path));
  return isDeepStrictEqual(new Set(changes), new Set(changesBetween(oldWanted, wanted)));
}
