import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { Features } from '../scheme/features.ts';
import type { ObjectMeta } from '../scheme/meta-v1.ts';
import type { Shape } from '../scheme/shapes.ts';
import type { Index, Stored } from './informer.ts';
import type { Key, Watch } from './watches.ts';

/** One controller: the changes that trigger it, and its work for one object. */
export interface ControllerRecord {
  /** The name in `--controllers` and in the metrics. */
  readonly name: string;
  /**
   * The source of its events, which also selects the user that it writes as (`../controller-runner/identities.ts`). Default:
   * the API server itself.
   */
  readonly component?: string;
  /** The manager in managedFields for its writes. Default: the name of the program that it replaces. */
  readonly fieldManager?: string;
  readonly watches: readonly Watch[];
  /** A changed key waits this long, so that changes that arrive together cause one call. */
  readonly gatherMs?: number;
  /** Its delays end at a date, so its waiting keys are reconciled again when the wall clock is set. */
  readonly followsDate?: boolean;
  /** Called at each start, also when a server becomes the leader again, so that a record can reset its state. */
  readonly begin?: () => void;
  /** Maximum number of a namespace's keys that are reconciled concurrently. With 1, no two calls overlap at all. */
  readonly concurrency?: number;
  /**
   * Called for a key after a change, after a failure, and when `again` scheduled it; never concurrently for one key.
   * The caches contain all writes of the previous call for the key.
   */
  readonly reconcile: (key: Key, tools: Tools) => Promise<void>;
}

/** Checks the type of a record. */
export const defineController = (record: ControllerRecord): ControllerRecord => record;

/** The reads and writes of one call of `reconcile`. Cached objects are frozen and may be slightly stale. */
export interface Tools {
  get<T extends Stored>(shape: Shape<T>, namespace: string, name: string): T | undefined;
  list<T extends Stored>(shape: Shape<T>, namespace?: string): readonly T[];
  /** Returns the objects whose controlling owner is `owner`. */
  controlledBy<T extends Stored>(shape: Shape<T>, owner: Stored): readonly T[];
  /** Returns the objects of all namespaces for which `index` returns `value`. */
  indexed<T extends Stored>(shape: Shape<T>, index: Index<T>, value: string): readonly T[];
  /** Returns the number of those objects, in constant time. */
  count<T extends Stored>(shape: Shape<T>, index: Index<T>, value: string): number;
  /** Returns the objects of a namespace that have no controlling owner. */
  orphans<T extends Stored>(shape: Shape<T>, namespace: string): readonly T[];
  /** Waits until the caches of these kinds contain everything that was committed before the call. */
  fresh(...shapes: readonly Shape<Stored>[]): Promise<void>;
  /** Reads the object from the store. */
  live<T extends Stored>(shape: Shape<T>, namespace: string, name: string): Promise<T | undefined>;
  /** An object without a name gets one from `metadata.generateName`. Errors: ApiError. */
  create<T extends Stored>(shape: Shape<T>, object: New<T>, options: Brief): Promise<Written>;
  create<T extends Stored>(shape: Shape<T>, object: New<T>): Promise<T>;
  /**
   * `change` modifies the stored object, which may be newer than `seen`, and is called again after a conflict. Errors:
   * ApiError; 404 when the name now belongs to another object.
   */
  update<T extends Stored>(
    shape: Shape<T>,
    seen: Stored,
    change: (draft: T) => void,
    options: { readonly subresource?: string } & Brief,
  ): Promise<Written>;
  update<T extends Stored>(
    shape: Shape<T>,
    seen: Stored,
    change: (draft: T) => void,
    options?: { readonly subresource?: string },
  ): Promise<T>;
  /** Applies `patch` as `manager` and takes over conflicting fields. Errors: as for `update`. */
  apply<T extends Stored>(
    shape: Shape<T>,
    seen: Stored,
    patch: Omit<New<T>, 'metadata'>,
    options: { readonly manager: string; readonly subresource?: string },
  ): Promise<T>;
  /** Succeeds if the object no longer exists. Errors: ApiError. */
  remove<T extends Stored>(
    shape: Shape<T>,
    object: Stored,
    options?: {
      readonly gracePeriodSeconds?: number;
      readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground';
    },
  ): Promise<void>;
  /** Assigns a Pod to a node through `pods/binding`. Errors: ApiError; 409 if it has a node or is being deleted. */
  bind(pod: Stored, nodeName: string): Promise<void>;
  /** Returns tools that write as another component, for work that Kubernetes gives to a separate controller. */
  as(component: string): Tools;
  event(about: EventSubject, facts: EventFacts): void;
  /** Schedules another call of `reconcile` for this key. */
  again(delayMs: number): void;
  /** Every wait that counts from a stored time uses this. All ages of one call are measured at the same moment. */
  readonly ageMs: AgeOf;
  readonly features: Features;
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * Returns the age of a time that belongs to `object`, given as a timestamp or in Unix milliseconds. It is Infinity for a
 * missing time. It is never negative and keeps growing, also if a wrong clock wrote the time
 * (`../controller-runner/ages.ts`).
 */
export type AgeOf = (
  object: { readonly metadata: Pick<ObjectMeta, 'uid'> },
  time: string | number | null | undefined,
) => number;

/** A new object: the server adds kind, version, identity and defaults. */
export type New<T extends Stored> = { readonly metadata: T['metadata'] } & { readonly [K in keyof T]?: Partial<T[K]> };

/** Asks for a `Written` instead of the whole object, which is then not copied to the controllers' process. */
export interface Brief {
  readonly isBrief: true;
}

/** Identifies the version of an object that a write has stored. */
export interface Written {
  readonly metadata: Pick<ObjectMeta, 'name' | 'resourceVersion' | 'generation'>;
}

/** The content of an event. */
export interface EventFacts {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
  /** The attempted action, as the scheduler reports it. Such events have an eventTime. */
  readonly action?: string;
}

/** The object that an event is about. */
export interface EventSubject {
  readonly kind?: string | undefined;
  readonly apiVersion?: string | undefined;
  readonly metadata: ObjectMeta;
}
