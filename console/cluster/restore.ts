import { type KubeClient, successOf } from '../../client/kube/client.ts';
import type { ObjectMetadata, StoredObject } from '../../client/kube/objects/stored-object.ts';
import { currentObject, versionAt } from './history.ts';
import type { ObjectPath } from './object-path.ts';

/**
 * Writes an old version as an update and returns the new resourceVersion. The object must still be at `seen`.
 * Errors: StatusError with the API server's message; 409 if the object has changed.
 */
export async function restore(api: KubeClient, path: ObjectPath, version: unknown, seen: unknown): Promise<string> {
  const [old, current] = await Promise.all([versionAt(api, path, version), currentObject(api, path)]);
  const answer = await api.send({
    method: 'PUT',
    path: `${path.path}?fieldManager=keelson-console`,
    body: restored(old, current, String(seen)),
  });
  return (successOf(answer) as StoredObject).metadata.resourceVersion ?? '';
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
