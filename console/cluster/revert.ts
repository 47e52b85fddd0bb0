import { isCovered, notesOf, objectsOf, performStep, planRevert } from '../../history/by-request/revert.ts';
import type { RevertStep } from '../../history/reports.ts';
import { type KubeClient, successOf } from '../../kube-client/client.ts';
import { KUBE_CLIENT_LIMITS } from '../../kube-client/limits.ts';
import { changesBetween } from '../../kube-client/objects/changes.ts';
import type { ObjectMetadata, StoredObject } from '../../kube-client/objects/stored-object.ts';
import { type PastCluster, type PastParameters, servedPast } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { currentObject, versionAt } from './history.ts';
import type { ObjectPath } from './object-path.ts';

/** The write of a revert: a step of `keelson revert`, or a whole old version where nothing can plan a step. */
export type Write =
  | { readonly step: RevertStep; readonly parameters: PastParameters }
  | { readonly path: ObjectPath; readonly old: StoredObject; readonly shown: StoredObject };

export interface Planned {
  readonly notes: readonly string[];
  /** Whether there is a change that must not or cannot be reverted. */
  readonly isWithheld: boolean;
  /** Undefined if there is nothing to write. */
  readonly update?: { readonly current: StoredObject; readonly wanted: StoredObject; readonly write: Write };
}

const OVERWRITTEN =
  "to reverse that too, revert the later changes first, or return to an earlier version on the object's page";

/** Plans the revert of one object, as `keelson revert` does. Errors: StatusError. */
export async function planStep(past: PastCluster, parameters: PastParameters): Promise<Planned> {
  const plan = await planRevert(past, parameters);
  const [step, ...claims] = plan.steps;
  const notes = [
    ...(step ? notesOf(step) : []),
    ...claims.map((claim) => `${claim.kind} ${claim.name}: ${claim.notes.join('; ')}`),
    ...plan.notes,
  ];
  if (notes.some((note) => note.includes('changed again later'))) notes.push(OVERWRITTEN);
  if (step?.wanted === undefined) return { notes, isWithheld: step !== undefined && step.action !== 'none' };
  const [current, wanted] = objectsOf(step);
  return { notes, isWithheld: false, update: { current, wanted, write: { step, parameters } } };
}

/** Plans the return to a resourceVersion, which only the API server knows. Errors: StatusError. */
export async function planVersion(api: KubeClient, path: ObjectPath, version: unknown): Promise<Planned> {
  const [old, current] = await Promise.all([versionAt(api, path, version), currentObject(api, path)]);
  const { group, resource, namespace, name } = path;
  try {
    return await planStep(servedPast(api), { group, resource, namespace, name, to: String(version) });
  } catch (error) {
    if (!(error instanceof StatusError && [403, 404, 501].includes(error.status))) throw error;
  }
  const notes = ['this API server does not predict what controllers delete as a result'];
  if (!differsBeyondStatus(old, current)) return { notes: [], isWithheld: false };
  const write = { path, old, shown: current };
  return { notes, isWithheld: false, update: { current, wanted: restored(old, current), write } };
}

/**
 * Performs a write that the user has seen. Changes that the write would keep, such as those of the status, do not
 * prevent it. Errors: StatusError with the API server's message; 409 if the object has changed otherwise.
 */
export async function performWrite(past: PastCluster, write: Write): Promise<void> {
  const changed = new StatusError(409, 'the object has changed since the diff was shown; nothing was written');
  if ('path' in write) {
    if (!(await putVersion(past.api, write))) throw changed;
    return;
  }
  const { step, parameters } = write;
  // A write's precondition covers its own object, but not those that it takes along.
  const [latest] = (await planRevert(past, parameters)).steps;
  if (!isCovered(step, latest)) throw changed;
  const { result, notes } = await performStep(past, step, { parameters, dryRun: false });
  if (result !== 'done') throw result === 'changed' ? changed : new StatusError(422, notes.join('; '));
}

/** Writes an old version, and reports whether the object was still as it was shown. */
async function putVersion(api: KubeClient, { path, old, shown }: Extract<Write, { path: unknown }>): Promise<boolean> {
  for (let attempt = 1; attempt <= KUBE_CLIENT_LIMITS.revertAttempts; attempt++) {
    const current = await currentObject(api, path);
    if (differsBeyondStatus(shown, current)) break;
    const body = restored(old, current);
    const answer = await api.send({ method: 'PUT', path: `${path.path}?fieldManager=keelson-revert`, body });
    if (answer.status === 409) continue;
    successOf(answer);
    return true;
  }
  return false;
}

const differsBeyondStatus = (before: StoredObject, after: StoredObject): boolean =>
  changesBetween(before, after).some(({ path }) => !/^status\b/.test(path));

/** Returns the old version with the current object's identity and status. Managed fields are left to the server. */
export function restored({ status: _, ...old }: StoredObject, current: StoredObject): StoredObject {
  const { managedFields: __, generation: ___, selfLink: ____, deletionTimestamp: _____, ...kept } = old.metadata;
  const { uid = '', resourceVersion = '' } = current.metadata;
  const metadata: ObjectMetadata = { ...kept, uid, resourceVersion };
  return { ...old, metadata, ...('status' in current && { status: current['status'] }) };
}
