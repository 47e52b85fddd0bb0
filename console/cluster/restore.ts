import { notesOf, objectsOf, planRevert, revertQuery } from '../../history/by-request/revert.ts';
import { type KubeClient, successOf } from '../../kube-client/client.ts';
import type { ObjectMetadata, StoredObject } from '../../kube-client/objects/stored-object.ts';
import { servedPast } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { currentObject, versionAt } from './history.ts';
import type { ObjectPath } from './object-path.ts';

const MANAGER = 'keelson-console';

/** The update that reverts an object. */
interface Update {
  readonly current: StoredObject;
  readonly wanted: StoredObject;
  readonly notes: readonly string[];
  /** Whether there is a change that must not or cannot be reverted. */
  readonly isWithheld?: boolean;
  /** The request; undefined if there is nothing to revert. */
  readonly put?: { readonly path: string; readonly body: unknown };
}

/** Plans as `keelson revert` does. Another vendor's server gets the whole old version. Errors: StatusError. */
export async function planUpdate(api: KubeClient, path: ObjectPath, version: unknown): Promise<Update> {
  const [old, current] = await Promise.all([versionAt(api, path, version), currentObject(api, path)]);
  const [, root, group = '', ...rest] = path.collection.split('/');
  const named = { group: root === 'api' ? '' : group, resource: rest.at(-1), namespace: path.namespace };
  const plan = await planRevert(servedPast(api), { ...named, name: path.name, to: String(version) }).catch(
    (error: unknown) => {
      if (!(error instanceof StatusError && [403, 404, 501].includes(error.status))) throw error;
    },
  );
  if (plan === undefined) {
    const wanted = restored(old, current, current.metadata.resourceVersion ?? '');
    return {
      current,
      wanted,
      notes: ['this API server does not predict what controllers delete as a result'],
      put: { path: `${path.path}?fieldManager=${MANAGER}`, body: wanted },
    };
  }
  const [step, ...claims] = plan.steps;
  const notes = [
    ...(step ? notesOf(step) : []),
    ...claims.map((claim) => `${claim.kind} ${claim.name}: ${claim.notes.join('; ')}`),
    ...plan.notes,
  ];
  if (step?.wanted === undefined)
    return { current, wanted: current, notes, isWithheld: step?.action === 'skip' || step?.action === 'blocked' };
  const [now, wanted] = objectsOf(step);
  // The plan has the object in its stored version.
  const stored = path.path.replace(/^\/apis\/[^/]+\/[^/]+/, `/apis/${now.apiVersion}`);
  return { current: now, wanted, notes, put: { path: `${stored}?${revertQuery(MANAGER)}`, body: step.wanted } };
}

/**
 * Reverts an object to an old version and returns the new resourceVersion. The object must still be at `seen`.
 * Errors: StatusError with the API server's message; 409 if the object has changed.
 */
export async function restore(api: KubeClient, path: ObjectPath, version: unknown, seen: unknown): Promise<string> {
  const { current, put, notes, isWithheld } = await planUpdate(api, path, version);
  if (current.metadata.resourceVersion !== seen) throw new StatusError(409, 'the object has changed since the diff');
  if (isWithheld) throw new StatusError(409, notes.join('; '));
  const written = put === undefined ? current : successOf(await api.send({ method: 'PUT', ...put }));
  return (written as StoredObject).metadata.resourceVersion ?? '';
}

/** Returns the old version with the current object's identity. Server-managed fields are left to the server. */
export function restored(old: StoredObject, current: StoredObject, seen: string): StoredObject {
  const { managedFields: _, generation: __, selfLink: ___, deletionTimestamp: ____, ...kept } = old.metadata;
  const metadata: ObjectMetadata = { ...kept, name: current.metadata.name, resourceVersion: seen };
  return {
    ...old,
    metadata: { ...metadata, ...(current.metadata.uid !== undefined && { uid: current.metadata.uid }) },
  };
}
