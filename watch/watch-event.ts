import type { Event } from '../proto/gen/etcd.ts';

/** One change as the state machine reports it: `key` is the byte string of the key inside `event.kv`. */
export interface WatchEvent {
  readonly key: string;
  /** `prevKv` is set if the key had a previous value that has not been compacted. It is empty if that was not loaded. */
  readonly event: Event;
}

/** All changes of one revision, in the order in which they were made. */
export interface RevisionEvents {
  readonly revision: number;
  readonly events: readonly WatchEvent[];
}

/** An event with and without its previous value, built once and shared by all watchers. */
export interface PreparedEvent {
  readonly key: string;
  readonly revision: number;
  readonly withPrevKv: Event;
  readonly bare: Event;
  /** Approximate encoded size, including the previous value. */
  readonly sizeBytes: number;
}

/** Field tags, lengths and the event's type around the encoded KeyValues. */
const EVENT_OVERHEAD_BYTES = 16;

/** Returns the approximate encoded size of an event, including its previous value. */
export function sizeOfEvent({ event }: WatchEvent): number {
  return (event.kv?.length ?? 0) + (event.prevKv?.length ?? 0) + EVENT_OVERHEAD_BYTES;
}

/** Reports whether an event has a previous value that is only in the backend. */
export function lacksPrevious({ withPrevKv }: PreparedEvent): boolean {
  return withPrevKv.prevKv?.length === 0;
}

/** Prepares both forms of an event of `revision`. */
export function preparedEvent(revision: number, watched: WatchEvent): PreparedEvent {
  const { key, event } = watched;
  const bare = event.prevKv === undefined ? event : { type: event.type, kv: event.kv, prevKv: undefined };
  return { key, revision, withPrevKv: event, bare, sizeBytes: sizeOfEvent(watched) };
}

/** Returns the event as if it had no previous value. */
export function withoutPrevKv({ key, revision, bare }: PreparedEvent): PreparedEvent {
  return preparedEvent(revision, { key, event: bare });
}
