/** A cluster gives a restored object a new UID. An annotation keeps the old one, by which a later plan knows the object. */

import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import { metaOf } from '../../apiserver/registry/object-meta.ts';
import { isArray, isObject, type Json, type JsonObject, type KubeObject } from '../../apiserver/scheme/json.ts';
import { ownersOf } from '../forecast/model.ts';
import { isKind, type Located } from '../objects.ts';
import { accountOf, FORMER_UID, hasHadUid } from '../undelete/item.ts';
import { type ClusterObjects, FORBIDDEN, objectOf, type Reference } from './cluster-objects.ts';

const OWNER_KEY = /^k:\{"uid":"([^"]+)"\}$/;

/**
 * Replaces UIDs in the fields, labels and annotations whose names end with "uid", and in the keys of managed fields.
 * The `data` of an object is its user's, and stays. Mutates the object.
 */
export function rewriteUids(object: KubeObject, uids: ReadonlyMap<string, string>): void {
  const visit = (value: Json | undefined): void => {
    if (isArray(value)) value.forEach(visit);
    else if (isObject(value)) for (const name of Object.keys(value)) visitField(value, name);
  };
  const visitField = (parent: JsonObject, name: string): void => {
    const value = parent[name];
    const uid = uids.get(typeof value === 'string' && /uid$/i.test(name) ? value : '');
    const owner = name.startsWith('k:') ? uids.get(OWNER_KEY.exec(name)?.[1] ?? '') : undefined;
    if (uid !== undefined) parent[name] = uid;
    else if (owner !== undefined) {
      delete parent[name];
      parent[`k:{"uid":"${owner}"}`] = {};
    } else if (parent !== object || name !== 'data') visit(value);
  };
  if (uids.size > 0) visit(object);
}

/**
 * Gives an archived object, and its references, the UIDs of the objects that have been restored in their place, so
 * that a plan takes them for the same. Mutates the object. Errors: as `ClusterObjects`.
 */
export async function followRestores(place: Located, object: KubeObject, cluster: ClusterObjects): Promise<void> {
  const uids = new Map<string, string>();
  const follow = async (reference: Reference, namespace = place.namespace): Promise<KubeObject | undefined> => {
    const { uid } = reference;
    const found = uid ? await cluster.find(reference, namespace) : undefined;
    if (!uid || found === undefined || found === FORBIDDEN || found.uid === uid || !found.json.includes(uid)) return;
    const current = objectOf(found);
    if (!hasHadUid(current, uid)) return;
    uids.set(uid, found.uid ?? '');
    return current;
  };
  const { kind } = place.definition;
  const successor = await follow({ apiVersion: object.apiVersion, kind, name: place.name, uid: object.metadata?.uid });
  for (const owner of ownersOf(object)) await follow(owner);
  const account = accountOf(place, object);
  if (account !== undefined) await follow({ kind: 'ServiceAccount', ...account });
  const claim = isKind(place, 'PersistentVolume') ? (object as PersistentVolume).spec.claimRef : undefined;
  if (claim !== undefined) await follow({ ...claim, kind: 'PersistentVolumeClaim' }, claim.namespace);
  rewriteUids(object, uids);
  // These are no change that a revert should reverse.
  const marks = Object.entries(successor?.metadata?.annotations ?? {}).filter(([name]) => name.startsWith(FORMER_UID));
  if (marks.length > 0) metaOf(object).annotations = { ...object.metadata?.annotations, ...Object.fromEntries(marks) };
}
