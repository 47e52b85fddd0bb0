import type { Prng } from '../../base/prng.ts';
import type { WatchStream } from '../../etcd-client/kv-client.ts';
import {
  EMPTY_WATCH_CREATE_REQUEST,
  type Event,
  type WatchCreateRequest,
  WatchFilter,
  type WatchResponse,
} from '../../proto/gen/etcd.ts';
import { throughOf } from '../checkers/watches.ts';
import { type OpenWatch, watchEventOf } from '../sim/records.ts';
import type { ActiveRun } from '../sim/sim-member.ts';
import type { World } from '../sim/world.ts';

/** The range and options of a client's watch. */
export interface WatchKind {
  readonly prefix: string;
  readonly prevKv?: boolean;
  readonly noPut?: boolean;
  readonly noDelete?: boolean;
  readonly fragment?: boolean;
  /** Requests periodic progress notifications. */
  readonly notified?: boolean;
  /** Restarts each time at a future revision. */
  readonly fromTheFuture?: boolean;
  /** Restarts each time at the start of the history. */
  readonly fromTheCompacted?: boolean;
}

/** Watchers of a run, in the order in which they are added. The first sees everything. */
export const WATCH_KINDS: readonly WatchKind[] = [
  { prefix: '', prevKv: true },
  { prefix: 'r/', prevKv: true, notified: true },
  { prefix: 'r/', fromTheCompacted: true },
  { prefix: 't/', fragment: true, prevKv: true },
  { prefix: 'r/', fromTheFuture: true, notified: true },
  { prefix: 't/', noPut: true, prevKv: true },
  { prefix: 'p/', prevKv: true },
  { prefix: 'r/', noDelete: true, notified: true },
  { prefix: 'l/' },
  { prefix: 'r/a' },
  { prefix: '', fromTheFuture: true, prevKv: true, notified: true },
];

/** Runs one client's watch, which resumes on another member when its member dies or the client decides to move. */
export async function runWatcher(
  world: World,
  client: number,
  of: { readonly kind: WatchKind; readonly prng: Prng },
): Promise<void> {
  const { kind, prng } = of;
  let watch: OpenWatch | undefined;
  while (!world.isStopped) {
    await world.clock.sleep(prng.unit() * 300);
    const target = world.someMember(prng);
    if (target === undefined) continue;
    const { run, at } = target;
    await Promise.race([at.awake(), run.died]);
    if (run.isOver) continue;
    const isFresh = (kind.fromTheFuture === true || kind.fromTheCompacted === true) && !world.isOver;
    if (watch === undefined || watch.compactedTo !== undefined || isFresh)
      watch = begin(world, client, { kind, prng, compacted: watch?.compactedTo ?? compactedAt(kind, run) });
    const stream = run.client.watch();
    stream.create(requestOf(kind, throughOf(watch) + 1));
    const untilMs = world.clock.nowMs() + 2000 + prng.unit() * world.plan.watchMs;
    await follow(world, watch, { stream, run, prng, untilMs });
    stream.close();
  }
}

/**
 * Starts a new record. Like a client that relists, it continues at the start of the history, with the compact revision
 * itself.
 */
function begin(
  world: World,
  client: number,
  of: { readonly kind: WatchKind; readonly prng: Prng; readonly compacted: number },
): OpenWatch {
  const { prefix, prevKv = false, noPut = false, noDelete = false, fromTheFuture } = of.kind;
  const from = fromTheFuture === true ? world.log.last + of.prng.between(1, 12) : Math.max(2, of.compacted);
  const watch: OpenWatch = { client, prefix, prevKv, noPut, noDelete, from, received: [], compactedTo: undefined };
  world.records.watches.push(watch);
  return watch;
}

/** Returns the earliest revision at which a watch can start without needing compacted history. */
function compactedAt({ fromTheCompacted }: WatchKind, { member }: ActiveRun): number {
  return fromTheCompacted === true ? member.machine.compactRevision : 0;
}

function requestOf(kind: WatchKind, startRevision: number): WatchCreateRequest {
  const { prefix, prevKv = false, noPut, noDelete, fragment = false, notified = false } = kind;
  const end = prefix.endsWith('/') ? `${prefix.slice(0, -1)}0` : '';
  return {
    ...EMPTY_WATCH_CREATE_REQUEST,
    key: prefix === '' ? '\0' : prefix,
    rangeEnd: prefix === '' ? '\0' : end,
    filters: [...(noPut === true ? [WatchFilter.NOPUT] : []), ...(noDelete === true ? [WatchFilter.NODELETE] : [])],
    startRevision,
    prevKv,
    fragment,
    progressNotify: notified,
  };
}

async function follow(
  world: World,
  watch: OpenWatch,
  on: { readonly stream: WatchStream; readonly run: ActiveRun; readonly prng: Prng; readonly untilMs: number },
): Promise<void> {
  const enough = world.clock.sleep(on.untilMs - world.clock.nowMs()).then(() => undefined);
  const isSlow = on.prng.chance(0.3);
  const fragments: Event[] = [];
  while (world.clock.nowMs() < on.untilMs || world.isOver) {
    if (on.prng.chance(0.1)) on.stream.requestProgress();
    // A slow consumer: responses pile up behind it.
    if (isSlow && !world.isOver) await world.clock.sleep(on.prng.unit() * 2000);
    const next = on.stream.next().catch(() => undefined);
    const batch = await Promise.race([next, on.run.died, world.isOver ? world.stopped : enough]);
    if (batch === undefined) return;
    for (const response of batch) if (!take(watch, response, fragments)) return;
  }
}

/**
 * Processes a response, and returns false if the watch has ended. `fragments` holds the received parts of an incomplete
 * response.
 */
function take(watch: OpenWatch, response: WatchResponse, fragments: Event[]): boolean {
  if (response.canceled) {
    if (response.compactRevision > 0) watch.compactedTo = response.compactRevision;
    return false;
  }
  if (response.created) return true;
  fragments.push(...response.events);
  if (response.fragment) return true;
  const events = fragments.splice(0).map(watchEventOf);
  watch.received.push({ events, revision: response.header?.revision ?? 0, isProgress: events.length === 0 });
  return true;
}
