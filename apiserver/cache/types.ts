import type { CancelSignal } from '../../base/cancel.ts';
import type { ApiError } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';

/**
 * The least that a cache has of each object: its name and resourceVersion, its summary (summarize.ts), or all of it.
 * With the first two, any object may be a summary. A cache of `events` has no objects: it only passes on their changes.
 */
export type Detail = 'events' | 'keys' | 'summaries' | 'objects';

/**
 * One object as it is served: its JSON bytes (in the storage version, resourceVersion spliced in), decoded on demand.
 */
export interface CachedObject {
  readonly namespace: string;
  readonly name: string;
  /** `<namespace>/<name>`, or the name alone. Lists are in the order of paths. */
  readonly path: string;
  readonly resourceVersion: number;
  /**
   * Starts with `{"kind":…,"apiVersion":…,"metadata":{` so that list writers can cut kind and apiVersion off. A packed
   * object (packer.ts) returns a new buffer each time.
   */
  readonly bytes: Buffer;
  /** The size of the whole object. For a mere key, it is an estimate. */
  readonly sizeBytes: number;
  /** `bytes` and `object` have only a part of the object, which must not be served. See whole-objects.ts. */
  readonly isSummary: boolean;
  /** The bytes have all fields of the stored value, so an update may start from them. */
  readonly isComplete: boolean;
  readonly labels: Readonly<Record<string, string>>;
  /** The offset after kind and apiVersion. */
  readonly bodyStart: number;
  /** The offset after the metadata. */
  readonly metadataEnd: number;
  /** This server encoded the object, so it has no fields that are unknown here. */
  readonly isOwn: boolean;
  /** Frozen; copy before changing. */
  object(): KubeObject;
  /** Returns the result of `read`, which is called once for each `id`. */
  remember(id: string, read: (object: CachedObject) => string): string;
  /** Returns this state with the resourceVersion of the change that ended it, as a DELETED event carries it. */
  at(resourceVersion: number): CachedObject;
}

/** A field or label by which objects are selected. See attributes.ts. */
export interface Attribute {
  readonly id: string;
  readonly isLabel: boolean;
  /** Returns undefined for a missing label. */
  of(object: CachedObject): string | undefined;
}

/** The requirement that an attribute has one value. */
export interface Term {
  readonly attribute: Attribute;
  readonly value: string;
}

export interface CacheEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  /** With DELETED: the last state, with the deletion's resourceVersion. */
  readonly object: CachedObject;
  readonly previous: CachedObject | undefined;
  readonly resourceVersion: number;
}

/**
 * Called when a cache cannot pass on the changes after the revision `reached`. With a `reason`, the earlier revisions
 * are no longer valid either.
 */
export type OnGap = (reason: ApiError | undefined, reached: number) => void;

/** The events that a watcher has missed up to a revision. */
export interface PastEvents {
  readonly events: readonly CacheEvent[];
  readonly upTo: number;
}

export interface ObjectsPage {
  readonly objects: readonly CachedObject[];
  readonly remaining: number;
}

/** A cache for the reads of clients. If its detail is `events`, they must read the objects from the store. */
export interface ClientCache extends ResourceCache {
  readonly detail: Detail;
}

/**
 * The watch cache of one stored resource (all its versions). Fed by one watch on the store; its contents are never
 * older than `revision`.
 */
export interface ResourceCache {
  /** Resolves when first filled. Errors: ApiError when it cannot be filled in time. */
  ready(): Promise<void>;
  /**
   * Passes on the readable objects while the cache is being filled for the first time, beginning with those that it has
   * read already. Returns a function that stops this, and that returns their revision if they were the whole state.
   */
  preview(onObjects: (objects: readonly CachedObject[]) => void): () => number | undefined;
  /** The cache includes all changes up to this store revision. */
  readonly revision: number;
  /** Number of objects, of all namespaces. */
  readonly size: number;
  /** Returns the last readable state of an object. Call `checkReadable` before concluding that it does not exist. */
  get(namespace: string, name: string): CachedObject | undefined;
  /** Returns the summary of one of its objects. It keeps its identity when the object is evicted or loaded. */
  summaryOf(object: CachedObject): CachedObject;
  /** Errors: ApiError 500 if the named object is unreadable or, without a name, any of the namespace ('': of all). */
  checkReadable(namespace: string, name?: string): void;
  /** Returns the objects of one namespace or of all, in key order. Errors: ApiError 500 if one is unreadable. */
  list(namespace?: string): readonly CachedObject[];
  /**
   * Lists the objects, but returns an unreadable object in its last readable state or omits it. Only for callers that
   * tolerate missing objects.
   */
  listReadable(namespace?: string): readonly CachedObject[];
  /**
   * Like `list`, but returns `limit` objects from the path `start` on, and the number that remain. `start` is relative
   * to the namespace, or includes it if `namespace` is ''.
   */
  page(namespace: string, start: string, limit: number): ObjectsPage;
  /** Builds an index for `terms` if that pays off, so that `candidates` returns few other objects. */
  index(terms: readonly Term[], namespace: string): Promise<void>;
  /** Like `listReadable` from the path `start` on, as in `page`, but may omit objects that lack one of `terms`. */
  candidates(terms: readonly Term[], namespace: string, start?: string): readonly CachedObject[];
  /** Waits until `revision` is in. Errors: ApiError Timeout "Too large resource version" after `timeoutMs`. */
  waitFor(revision: number, timeoutMs: number): Promise<void>;
  /** Waits until everything the store had committed when called is in (a linearizable point). */
  waitFresh(): Promise<void>;
  /**
   * Like `waitFresh`, but gives up silently after `timeoutMs`. Called from a listener of `closed`, it still advances
   * `revision`, up to the first change that the cache no longer takes.
   */
  refresh(timeoutMs: number): Promise<void>;
  /** Returns the events after `revision` up to now, or undefined if the window does not reach back so far. */
  since(revision: number): readonly CacheEvent[] | undefined;
  /** Returns the length of `since`, without the cost of a copy. */
  countSince(revision: number): number | undefined;
  /**
   * Like `since` for a revision in the window, but may omit the events of objects that neither have nor had `term`.
   * Errors: ApiError Expired.
   */
  concerning(term: Term | undefined, revision: number): Promise<readonly CacheEvent[]>;
  /**
   * For a revision before the window, reads the store's own history up to where the window begins. Follow it with
   * `since` of the last revision returned. `term` is used as in `concerning`. Errors: ApiError Expired when the store has
   * compacted the revision. A watcher of only `one` object may get its events up to a later revision.
   */
  storeHistory(revision: number, term?: Term, one?: Pick<CachedObject, 'namespace' | 'name'>): Promise<PastEvents>;
  /**
   * `onEvents` is called in revision order, synchronously, after the cache holds the change. When the store has
   * compacted the changes in between, only the differences can be reported: changes are missing in them, and an object
   * that was deleted and recreated looks modified. Subscribers that only follow the state get these differences.
   * Subscribers that pass on every change provide `onGap`, which is called instead, and must end. It is also called
   * when an object becomes unreadable or readable.
   * With a `term`, `onEvents` is only called for objects that have it, or had it before the event.
   */
  subscribe(onEvents: (events: readonly CacheEvent[]) => void, onGap?: OnGap, term?: Term): () => void;
  /** Aborted by close(): the resource is gone or has changed its shape, and watchers must end. */
  readonly closed: CancelSignal;
  close(): void;
}
