/** A cluster gives a restored object a new UID. An annotation keeps the old one, by which a later plan knows the object. */

import type { CronJob } from '../../apiserver/api/batch/cron-job.ts';
import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import { metaOf, timestamp } from '../../apiserver/registry/object-meta.ts';
import { isArray, isObject, type Json, type JsonObject, type KubeObject } from '../../apiserver/scheme/json.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { ownersOf } from '../forecast/model.ts';
import { isKind, type Located } from '../objects.ts';
import { accountOf, FORMER_UID, hasHadUid } from '../undelete/item.ts';
import { type ClusterObjects, FORBIDDEN, objectOf, type Reference } from './cluster-objects.ts';
import { REQUEST_LIMITS } from './limits.ts';

const OWNER_KEY = /^k:\{"uid":"([^"]+)"\}$/;

/**
 * Replaces the values that are UIDs, and those in the keys of managed fields. The `data` of an object is its user's, and
 * stays. Mutates the object.
 */
export function rewriteUids(object: KubeObject, uids: ReadonlyMap<string, string>): void {
  const visit = (value: Json | undefined): void => {
    if (isArray(value)) value.forEach(visit);
    else if (isObject(value)) for (const name of Object.keys(value)) visitField(value, name);
  };
  const visitField = (parent: JsonObject, name: string): void => {
    const value = parent[name];
    const uid = uids.get(typeof value === 'string' ? value : '');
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
    const found = await cluster.find(reference, namespace);
    if (found === undefined || found === FORBIDDEN) return undefined;
    const current = found.json.includes(FORMER_UID) ? objectOf(found) : {};
    if (reference.uid && found.uid && hasHadUid(current, reference.uid)) uids.set(reference.uid, found.uid);
    return current;
  };
  const { kind } = place.definition;
  const current = await follow({ apiVersion: object.apiVersion, kind, name: place.name, uid: object.metadata?.uid });
  for (const owner of ownersOf(object)) await follow(owner);
  const account = accountOf(place, object);
  if (account !== undefined) await follow({ kind: 'ServiceAccount', ...account });
  const claim = isKind(place, 'PersistentVolume') ? (object as PersistentVolume).spec.claimRef : undefined;
  if (claim !== undefined) await follow({ ...claim, kind: 'PersistentVolumeClaim' }, claim.namespace);
  for (const job of (isKind(place, 'CronJob') && (object as CronJob).status.active) || [])
    await follow({ ...job, kind: 'Job' });
  rewriteUids(object, uids);
  // Former UIDs are no change that a revert should reverse.
  if (current !== undefined) setFormerUids(object, formerUidsOf(current));
}

type Annotation = readonly [name: string, value: string];

const formerUidsOf = ({ metadata }: KubeObject): readonly Annotation[] =>
  Object.entries(metadata?.annotations ?? {}).filter(([name]) => name.startsWith(FORMER_UID));

function setFormerUids(object: KubeObject, former: readonly Annotation[]): void {
  const metadata = metaOf(object);
  const all = [
    ...Object.entries(metadata.annotations ?? {}).filter(([name]) => !name.startsWith(FORMER_UID)),
    ...former,
  ];
  if (all.length > 0) metadata.annotations = Object.fromEntries(all);
  else delete metadata.annotations;
}

/** Records that an object is restored from one with this UID. The value is the time. Mutates the object. */
export function addFormerUid(object: KubeObject, uid: string): void {
  const earlier = formerUidsOf(object).toSorted(([, a], [, b]) => a.localeCompare(b));
  setFormerUids(object, [
    ...earlier.slice(1 - REQUEST_LIMITS.formerUids),
    [FORMER_UID + uid, timestamp(nodeClock.wallMs())],
  ]);
}
