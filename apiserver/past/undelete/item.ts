import type { KubeObject } from '../../scheme/json.ts';
import type { OwnerReference } from '../../scheme/meta-v1.ts';
import { isKind, type Located } from '../objects.ts';
import type { Outcome } from '../reports.ts';

/**
 * The annotation of an object whose undelete is not finished: a dependent that waits for its owner references, or the
 * named object while others are yet to be written. A repeated undelete changes only objects that have it.
 */
export const UNFINISHED = 'undelete.keelson/unfinished';

export const isUnfinished = ({ metadata }: KubeObject): boolean => metadata?.annotations?.[UNFINISHED] !== undefined;
export const isTerminating = ({ metadata }: KubeObject): boolean => metadata?.deletionTimestamp !== undefined;
export const isContainer = (place: Located): boolean => isKind(place, 'Namespace', 'CustomResourceDefinition');

/** One object of an undelete. */
export interface Item extends Located {
  /** The state to restore. It comes from the store or the archive, never from the client. */
  readonly object: KubeObject;
  readonly uid: string;
  readonly owners: readonly OwnerReference[];
  /** Why the object cannot be written back, if so. */
  readonly fault: string | undefined;
  /** The work that is left: `finish` applies to an object that is stored with the annotation. */
  todo: 'create' | 'finish' | 'nothing';
  outcome: Outcome;
  readonly notes: string[];
}

/** Ends the work on an item. */
export function settle(item: Item, outcome: Outcome, note?: string): void {
  item.todo = 'nothing';
  item.outcome = outcome;
  if (note !== undefined) item.notes.push(note);
}
