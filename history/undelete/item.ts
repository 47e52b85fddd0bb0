import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Secret } from '../../apiserver/api/core/secret.ts';
import type { Charge } from '../../apiserver/registry/charge.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import type { OwnerReference } from '../../apiserver/scheme/meta-v1.ts';
import { isKind, type Located, objectName } from '../objects.ts';
import { type Consequences, type Outcome, resourceText } from '../reports.ts';

/**
 * The annotation of an object whose undelete is not finished: a dependent that waits for its owner references, or a
 * root while others are yet to be written. A repeated undelete changes only objects that have it.
 */
export const UNFINISHED = 'undelete.keelson/unfinished';

/** The field manager that marks such an object after ordinary requests, because controllers copy annotations. */
export const UNFINISHED_MANAGER = 'keelson-undelete';
/** Begins the annotation of an object that was restored with a new UID. The old one follows. */
export const FORMER_UID = 'undelete.keelson/was-';

export const isUnfinished = ({ metadata }: KubeObject): boolean =>
  metadata?.annotations?.[UNFINISHED] !== undefined ||
  metadata?.managedFields?.some(({ manager }) => manager === UNFINISHED_MANAGER) === true;
/** Reports whether an object has a UID, or was restored from the one that had it. */
export const hasHadUid = ({ metadata }: KubeObject, uid: string): boolean =>
  metadata?.uid === uid || metadata?.annotations?.[FORMER_UID + uid] !== undefined;
export const isTerminating = ({ metadata }: KubeObject): boolean => metadata?.deletionTimestamp !== undefined;
export const hasController = ({ metadata }: KubeObject): boolean =>
  metadata?.ownerReferences?.some(({ controller }) => controller === true) === true;
export const hasEnded = ({ status }: Pod): boolean => status.phase === 'Succeeded' || status.phase === 'Failed';
export const isRoot = ({ key, rootKey }: Item): boolean => key === rootKey;
export const isContainer = (place: Located): boolean => isKind(place, 'Namespace', 'CustomResourceDefinition');

/** One object of an undelete. */
export interface Item extends Located {
  /** The state to restore. It comes from the store or the archive, never from the client. */
  readonly object: KubeObject;
  readonly uid: string;
  /** The key of the named or selected object with which it comes back. */
  readonly rootKey: string;
  /** The revision of its root's state, and the UID that its namespace had then. */
  readonly revision: number;
  readonly namespaceUid: string | undefined;
  readonly owners: readonly OwnerReference[];
  /** Why the object cannot be written back, if so. */
  readonly fault: string | undefined;
  /** The work that is left: `finish` applies to an object that is stored with the annotation. */
  todo: 'create' | 'finish' | 'nothing';
  outcome: Outcome;
  verdict?: Consequences;
  /** What its creation takes from quotas, once it is admitted. */
  charge?: Charge | undefined;
  readonly notes: string[];
}

/** Returns the ServiceAccount of a token Secret. The token controller deletes the Secret without that account. */
export function accountOf(
  place: Located,
  object: KubeObject,
): { readonly name: string; readonly uid: string | undefined } | undefined {
  if (!isKind(place, 'Secret') || (object as Secret).type !== 'kubernetes.io/service-account-token') return undefined;
  const { 'kubernetes.io/service-account.name': name = '', 'kubernetes.io/service-account.uid': uid } =
    object.metadata?.annotations ?? {};
  return { name, uid };
}

/** Returns `RESOURCE/NAMESPACE/NAME`. */
export const titleOf = (item: Item): string =>
  [resourceText(objectName(item)), ...(item.namespace === '' ? [] : [item.namespace]), item.name].join('/');

/** Ends the work on an item. */
export function settle(item: Item, outcome: Outcome, note?: string): void {
  item.todo = 'nothing';
  item.outcome = outcome;
  if (note !== undefined) item.notes.push(note);
}
