import type { Violations } from './operation.ts';
import { type Change, type KeyState, type RevisionLog, sameKeyState, textOfKey } from './revision-log.ts';

/** One event as it was received. */
export interface WatchEvent {
  readonly revision: number;
  readonly change: Change;
  /** The key's state after a put, and its previous state if that was requested and existed. */
  readonly kv?: KeyState | undefined;
  readonly previousKv?: KeyState | undefined;
}

/** One response of a watch; fragments that belong together count as one. */
export interface WatchMessage {
  readonly events: readonly WatchEvent[];
  /** The revision in the response header. */
  readonly revision: number;
  /** A progress notification: all events up to `revision` have been delivered. */
  readonly isProgress: boolean;
}

/** The events that one client's watch received, over all the streams on which it resumed. */
export interface WatchRecord {
  readonly client: number;
  readonly prefix: string;
  /** The requested start revision. */
  readonly from: number;
  readonly received: readonly WatchMessage[];
  readonly prevKv: boolean;
  readonly noPut?: boolean;
  readonly noDelete?: boolean;
  /** Set if the watch was cancelled because the history before this revision was compacted. */
  readonly compactedTo?: number | undefined;
}

/**
 * Checks the guarantees of a watch (etcd API guarantees): ordered, unique, reliable, atomic, resumable and
 * bookmarkable. Each event must carry the key's exact revisions and version, which distinguish a create from an update,
 * and its exact previous value (which may be gone at a revision in `compactions`). A resumed watch counts as one watch,
 * with no gaps or duplicates.
 */
export function checkWatches(
  log: RevisionLog,
  watches: readonly WatchRecord[],
  compactions: ReadonlySet<number> = new Set(),
): Violations {
  return watches.flatMap((watch) => [
    ...checkOrder(watch),
    ...checkAtomic(log, watch),
    ...checkBookmarks(watch),
    ...checkReliable(log, watch, compactions),
    ...checkExact(log, watch, compactions),
    ...checkEnd(watch),
  ]);
}

/** Returns the revision up to which the watch has received all events. */
export function throughOf({ from, received }: WatchRecord): number {
  return received.reduce((through, { revision }) => Math.max(through, revision), from - 1);
}

/** Reports whether the watch's prefix and filters select this change. */
function isWanted({ prefix, noPut, noDelete }: WatchRecord, { key, value }: Change): boolean {
  return key.startsWith(prefix) && (value === undefined ? noDelete !== true : noPut !== true);
}

/** Checks that events are ordered and unique, and that none precedes the start. */
function checkOrder({ client, from, received }: WatchRecord): Violations {
  const violations: string[] = [];
  let last = from;
  const seen = new Set<string>();
  for (const { revision, change } of received.flatMap(({ events }) => events)) {
    if (revision < from)
      violations.push(`watch of client ${client}: received ${revision}, though it begins at ${from}`);
    else if (revision < last) violations.push(`watch of client ${client}: unordered, ${revision} after ${last}`);
    const name = `${revision} ${change.key} ${change.value}`;
    if (seen.has(name)) violations.push(`watch of client ${client}: ${change.key} at ${revision} was received twice`);
    seen.add(name);
    last = Math.max(last, revision);
  }
  return violations;
}

/** Checks that all matching events of a revision arrive in one response. */
function checkAtomic(log: RevisionLog, watch: WatchRecord): Violations {
  const violations: string[] = [];
  for (const { events } of watch.received) {
    const counts = new Map<number, number>();
    for (const { revision } of events) counts.set(revision, (counts.get(revision) ?? 0) + 1);
    for (const [revision, count] of counts) {
      const whole = (log.changesAt(revision) ?? []).filter((change) => isWanted(watch, change)).length;
      if (count < whole)
        violations.push(
          `watch of client ${watch.client}: not atomic, one response had ${count} of ${whole} events of ${revision}`,
        );
    }
  }
  return violations;
}

/**
 * Checks that no event at or below a bookmark's revision follows it, that a bookmark never precedes the start revision
 * or events already sent, and that headers never lag behind their events.
 */
function checkBookmarks({ client, from, received }: WatchRecord): Violations {
  const violations: string[] = [];
  const name = `watch of client ${client}`;
  let marked = 0;
  let newest = 0;
  for (const { events, revision, isProgress } of received) {
    for (const event of events) {
      if (event.revision <= marked) violations.push(`${name}: event ${event.revision} after a bookmark for ${marked}`);
      if (event.revision > revision) violations.push(`${name}: event ${event.revision} under the header ${revision}`);
      newest = Math.max(newest, event.revision);
    }
    if (!isProgress) continue;
    if (revision < from) violations.push(`${name}: a bookmark for ${revision}, though it begins at ${from}`);
    if (revision < newest) violations.push(`${name}: a bookmark for ${revision} after event ${newest}`);
    marked = Math.max(marked, revision);
  }
  return violations;
}

/**
 * Checks that the watch is reliable and resumable: it delivers exactly the log from its start, including previous
 * values.
 */
function checkReliable(log: RevisionLog, watch: WatchRecord, compactions: ReadonlySet<number>): Violations {
  const { client, from, received, prevKv } = watch;
  const through = throughOf(watch);
  const expected: string[] = [];
  for (let revision = from; revision <= through; revision++) {
    for (const change of log.changesAt(revision) ?? [])
      if (isWanted(watch, change)) expected.push(textOf(revision, change, prevKv));
  }
  const got = received.flatMap(({ events }) =>
    events.map(({ revision, change }) => {
      const mayLack = prevKv && change.previous === undefined && compactions.has(revision);
      const original = mayLack ? log.changesAt(revision)?.find(({ key }) => key === change.key) : undefined;
      return textOf(revision, original?.value === change.value ? (original ?? change) : change, prevKv);
    }),
  );
  const wrong = expected.findIndex((line, i) => line !== got[i]);
  if (wrong >= 0)
    return [`watch of client ${client}: received ${got[wrong] ?? 'nothing more'}, the log has ${expected[wrong]}`];
  return got.length > expected.length
    ? [`watch of client ${client}: received ${got[expected.length]}, the log has no such event`]
    : [];
}

/** Checks each event's create and mod revision, version and lease against the key's state before and after it. */
function checkExact(log: RevisionLog, watch: WatchRecord, compactions: ReadonlySet<number>): Violations {
  const violations: string[] = [];
  const name = `watch of client ${watch.client}`;
  for (const { revision, change, kv, previousKv } of watch.received.flatMap(({ events }) => events)) {
    const { key } = change;
    // A key that changes twice in a revision is described by its last change alone.
    const isOnly = (log.changesAt(revision) ?? []).filter((other) => other.key === key).length === 1;
    const after = log.stateAt(revision).get(key);
    if (kv !== undefined && isOnly && !sameKeyState(kv, after))
      violations.push(`${name}: ${key} at ${revision} is ${textOfKey(kv)}, the log has ${textOfKey(after)}`);
    if (!watch.prevKv || (previousKv === undefined && compactions.has(revision))) continue;
    const before = log.stateAt(revision - 1).get(key);
    if (kv !== undefined && !sameKeyState(previousKv, before))
      violations.push(
        `${name}: before ${revision} ${key} was ${textOfKey(previousKv)}, the log has ${textOfKey(before)}`,
      );
  }
  return violations;
}

/** Checks that a watch is cancelled for compaction only if it needs compacted revisions. */
function checkEnd(watch: WatchRecord): Violations {
  const next = throughOf(watch) + 1;
  return watch.compactedTo === undefined || next < watch.compactedTo
    ? []
    : [
        `watch of client ${watch.client}: ended by a compaction to ${watch.compactedTo}, and needed only ${next} and later`,
      ];
}

function textOf(revision: number, { key, value, previous }: Change, prevKv: boolean): string {
  const was = prevKv ? ` (was ${previous ?? 'nothing'})` : '';
  return `${revision} ${key}=${value ?? '(deleted)'}${was}`;
}
