import type { CancelSignal } from '../../base/cancel.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';
import type { Shape } from '../scheme/shapes.ts';

/** Any stored object. */
export interface Stored {
  readonly metadata: ObjectMeta;
}

/** A change of one object. */
export interface Change<T> {
  /** The new state, or undefined if the object was deleted. */
  readonly now: T | undefined;
  /** The previous state, or undefined if the object is new. */
  readonly before: T | undefined;
}

/**
 * Returns the values by which an object is found, if any. The function identifies the index, so it must be a constant.
 * An index is built on first use, and then kept up to date.
 */
export type Index<T> = (object: T) => string | readonly string[] | undefined;

/** The informers that all controllers of a server share. */
export interface Informers {
  /** Returns undefined when the server does not serve the kind. */
  of<T extends Stored>(shape: Shape<T>): Informer<T> | undefined;
}

/**
 * A read-only, continuously updated view of the objects of one kind. The objects are frozen. Of Secrets, ConfigMaps and
 * custom resources it has only the `summary` that their definition names; `Tools.live` returns the rest.
 */
export interface Informer<T extends Stored> {
  get(namespace: string, name: string): T | undefined;
  /** Returns the objects of one namespace or of all, ordered by namespace and name. */
  list(namespace?: string): readonly T[];
  /** Returns the objects in the namespace of `owner` that it controls. */
  controlledBy(owner: Stored): readonly T[];
  /** Returns the objects for which `index` returns `value`. */
  indexed(index: Index<T>, value: string): readonly T[];
  /** Calls `listener` after each change has been applied. Returns a function that unsubscribes. */
  listen(listener: (change: Change<T>) => void): () => void;
  /** The same objects before decoding, for controllers that need only names and labels. */
  readonly cache: EncodedObjects;
}

/** The objects of one resource as JSON. */
export interface EncodedObjects {
  /** Resolves when the initial state has been loaded. That state produces no events. */
  ready(): Promise<void>;
  /** Resolves when the view contains everything that was committed before the call. */
  waitFresh(): Promise<void>;
  /** Errors: ApiError 500 if one of the objects is unreadable. */
  list(namespace?: string): readonly EncodedObject[];
  /** Lists the objects, but returns an unreadable object in its last readable state or omits it. */
  listReadable(namespace?: string): readonly EncodedObject[];
  /** Returns a function that unsubscribes. */
  subscribe(onEvents: (events: readonly EncodedEvent[]) => void): () => void;
  /** Aborted when the view is no longer updated, for example because its CRD was deleted. */
  readonly closed: CancelSignal;
}

export interface EncodedObject {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Decodes the object; the result is frozen. */
  object(): KubeObject;
}

export interface EncodedEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly object: EncodedObject;
  readonly previous: EncodedObject | undefined;
}
