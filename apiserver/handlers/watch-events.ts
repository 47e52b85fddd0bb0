import type { CachedObject, CacheEvent } from '../cache/types.ts';
import type { JsonObject } from '../scheme/json.ts';
import type { ObjectForm } from './forms.ts';
import { HANDLER_LIMITS } from './limits.ts';
import type { Selection } from './selection.ts';

/** A form of objects, and how events with them are written to the stream. */
export interface EventForm extends Pick<ObjectForm, 'key' | 'object' | 'bookmark'>, Framing {
  /** Like `object`, for an object of the initial state. */
  initialObject(object: CachedObject): Buffer;
}

/** The encoding of a stream of events. */
export interface Framing {
  /** Returns the last event of a watch that has failed. */
  status(error: JsonObject): Buffer;
  /** Returns an event's frame in parts, so that an event that is written once need not be concatenated. */
  frame(type: WatchType, object: Buffer): readonly Buffer[];
}

type WatchType = 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';

/** An event as one watcher sees it. */
type SeenEvent = Pick<CacheEvent, 'type' | 'object'>;

/**
 * Returns the type of an event for a watcher with this selection: an object that starts to match is ADDED, one that
 * stops matching is DELETED.
 */
export function visible(event: CacheEvent, selection: Selection): SeenEvent | undefined {
  if (selection.namespace !== '' && event.object.namespace !== selection.namespace) return undefined;
  if (selection.everything) return event;
  const before = event.previous !== undefined && selection.matches(event.previous);
  const after = event.type !== 'DELETED' && selection.matches(event.object);
  if (before && after) return { type: 'MODIFIED', object: event.object };
  if (after) return { type: 'ADDED', object: event.object };
  if (!before) return undefined;
  return { type: 'DELETED', object: event.type === 'DELETED' ? event.object : lastMatching(event) };
}

const lastStates = new WeakMap<CacheEvent, CachedObject>();

/**
 * Returns the previous state with the event's resourceVersion, which a watcher receives when an object leaves its
 * selection.
 */
function lastMatching(event: CacheEvent): CachedObject {
  let state = lastStates.get(event);
  if (state === undefined) {
    state = (event.previous as CachedObject).at(event.resourceVersion);
    lastStates.set(event, state);
  }
  return state;
}

const lines = new WeakMap<CacheEvent | CachedObject, Map<string, Buffer>>();

/**
 * Returns the frame of one event, encoded once for all watchers that see it alike. It is kept as long as its `owner`,
 * whose size a budget has counted: the event, or the loaded object if the event has only a summary.
 */
export function eventLine(seen: SeenEvent, form: EventForm, owner: CacheEvent | CachedObject): Buffer {
  let known = lines.get(owner);
  if (known === undefined) lines.set(owner, (known = new Map()));
  const key = `${seen.type} ${form.key}`;
  let line = known.get(key);
  if (line === undefined) known.set(key, (line = joined(form.frame(seen.type, form.object(seen.object)))));
  return line;
}

/** The concatenated frames of a burst of events, and their number. */
export interface Burst {
  readonly bytes: Buffer;
  readonly count: number;
}

const bursts = new WeakMap<readonly CacheEvent[], Map<string, Burst | undefined>>();

/**
 * Encodes a batch of events, or returns undefined if it is too large to be copied for each watcher, or needs the store.
 * `sight` is equal for watchers with the same selection and form.
 */
export function burstOf(
  events: readonly CacheEvent[],
  selection: Selection,
  form: EventForm,
  sight: string,
): Burst | undefined {
  let known = bursts.get(events);
  if (known === undefined) bursts.set(events, (known = new Map()));
  let burst = known.get(sight);
  if (burst === undefined && !known.has(sight)) known.set(sight, (burst = makeBurst(events, selection, form)));
  return burst;
}

function makeBurst(events: readonly CacheEvent[], selection: Selection, form: EventForm): Burst | undefined {
  let sizeBytes = 0;
  for (const { object } of events)
    if (!object.isSummary && (selection.namespace === '' || object.namespace === selection.namespace))
      sizeBytes += object.sizeBytes;
  if (sizeBytes > HANDLER_LIMITS.maxBurstBytes) return undefined;
  const frames: Buffer[] = [];
  for (const event of events) {
    const seen = visible(event, selection);
    if (seen?.object.isSummary) return undefined;
    if (seen !== undefined) frames.push(eventLine(seen, form, event));
  }
  return { bytes: joined(frames), count: frames.length };
}

const joined = (parts: readonly Buffer[]): Buffer => (parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts));

/** Returns the event for an object of the initial state, in parts. */
export const stateLine = (object: CachedObject, form: EventForm): readonly Buffer[] =>
  form.frame('ADDED', form.initialObject(object));

export function bookmarkLine(form: EventForm, resourceVersion: number, annotations?: JsonObject): Buffer {
  return joined(form.frame('BOOKMARK', form.bookmark(resourceVersion, annotations)));
}

export const errorLine = (form: Framing, error: JsonObject): Buffer => joined(form.frame('ERROR', form.status(error)));

const open = (type: WatchType): Buffer => Buffer.from(`{"type":"${type}","object":`);
const OPEN: Readonly<Record<WatchType, Buffer>> = {
  ADDED: open('ADDED'),
  MODIFIED: open('MODIFIED'),
  DELETED: open('DELETED'),
  BOOKMARK: open('BOOKMARK'),
  ERROR: open('ERROR'),
};
const CLOSE = Buffer.from('}\n');

/** Events in JSON, one a line. */
export const JSON_FRAMING: Framing = {
  status: (error) => Buffer.from(JSON.stringify(error)),
  frame: (type, object) => [OPEN[type], object, CLOSE],
};

/** Encodes objects as watch events in JSON. */
export const jsonEvents = (form: ObjectForm): EventForm => ({ ...form, ...JSON_FRAMING, initialObject: form.object });
