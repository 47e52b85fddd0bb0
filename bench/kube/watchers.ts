import { type LoadResult, Meter } from '../load.ts';
import { ApiConnection, type ApiTarget } from './api-connection.ts';
import { nameOf } from './objects.ts';
import type { PlannedRequest } from './requests.ts';

/** Clients that watch one collection. */
export interface Watchers {
  readonly target: ApiTarget;
  /** The collection that is watched. */
  readonly path: string;
  /** The watchers take protobuf. */
  readonly isProtobuf?: boolean;
  /** The number of watchers, spread over the connections. */
  readonly watchers: number;
  readonly connections: number;
}

export interface WatchFanOut extends Watchers {
  /** Changes the n-th object. */
  readonly update: (n: number, round: number) => PlannedRequest;
  /** Media type of the update's body; default: JSON. */
  readonly contentType?: string;
  /** Objects that are updated in turn; they exist. */
  readonly objects: number;
  readonly updates: number;
  /** Number of concurrent updates. */
  readonly window: number;
}

/** The deadline for all events to arrive. */
const LIMIT_MS = 120_000;
/** Rounds of all runs of this process: an update must change its object. */
let round = 0;

/**
 * Updates objects of a collection that every watcher watches. An operation is one event delivered to one watcher. Time
 * is measured from the first update to the last event; latencies are those of the updates.
 */
export async function runWatchFanOut(load: WatchFanOut): Promise<LoadResult> {
  const { target, updates, contentType = 'application/json' } = load;
  const writer = await ApiConnection.open({ ...target, contentType });
  return whileWatched(load, updates, async (untilDelivered) => {
    const meter = new Meter();
    await updateAll(writer, load, meter);
    await untilDelivered();
    writer.close();
    return meter.result(updates * load.watchers);
  });
}

/** Opens the watches for the time of `act`, which can wait until each has received this many `changes`. */
export async function whileWatched<T>(
  load: Watchers,
  changes: number,
  act: (untilDelivered: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const { target, path, isProtobuf = false } = load;
  const lister = await ApiConnection.open(target);
  const { body } = await lister.fetch('GET', `${path}?limit=1`);
  lister.close();
  const watching = await ApiConnection.openAll(isProtobuf ? { ...target, accept: PROTOBUF } : target, load.connections);
  const revision = /"resourceVersion":"(\d+)"/.exec(body)?.[1] ?? '';
  const wanted = changes * load.watchers;
  let events = 0;
  let broken = 0;
  let isDone = (): void => undefined;
  let fail: (error: Error) => void = () => undefined;
  const done = new Promise<void>((resolve, reject) => {
    isDone = resolve;
    fail = reject;
  });
  done.catch(() => undefined); // reported below in every case
  const onDataOf =
    (count: (piece: Buffer) => number) =>
    (piece: Buffer): void => {
      events += count(piece);
      if (events >= wanted) isDone();
    };
  const onEnd = (): void => {
    broken++;
  };
  const watch = `${path}?watch=1&resourceVersion=${revision}&timeoutSeconds=3000`;
  for (let i = 0; i < load.watchers; i++) {
    (watching[i % watching.length] as ApiConnection).request('GET', watch, undefined, {
      onData: onDataOf(isProtobuf ? frameCounter() : countLines),
      onEnd,
    });
  }
  // A watch sends nothing before its first event, so a response to a later request on each connection confirms that its
  // watches are established.
  await Promise.all(watching.map((connection) => connection.fetch('GET', `${path}/${nameOf(0)}`)));
  await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
  const timer = setTimeout(
    () => fail(new Error(`${events} of ${wanted} events came, ${broken} watches broke`)),
    LIMIT_MS,
  );
  const result = await act(() => done);
  clearTimeout(timer);
  for (const connection of watching) connection.close();
  return result;
}

const SETTLE_MS = 500;
const PROTOBUF = 'application/vnd.kubernetes.protobuf;stream=watch,application/vnd.kubernetes.protobuf';

/** Counts JSON events, which are one line each. */
function countLines(piece: Buffer): number {
  let lines = 0;
  for (let at = piece.indexOf(0x0a); at >= 0; at = piece.indexOf(0x0a, at + 1)) lines++;
  return lines;
}

/** Returns a function that counts the protobuf events that end in a piece. Each has a four-byte length prefix. */
export function frameCounter(): (piece: Buffer) => number {
  let length = 0;
  let lengthBytes = 0;
  let left = 0;
  return (piece) => {
    let frames = 0;
    for (let at = 0; at < piece.length; ) {
      if (left > 0) {
        const taken = Math.min(left, piece.length - at);
        at += taken;
        left -= taken;
        if (left === 0) frames++;
        continue;
      }
      length = length * 256 + (piece[at++] ?? 0);
      if (++lengthBytes < 4) continue;
      [left, length, lengthBytes] = [length, 0, 0];
    }
    return frames;
  };
}

/** Updates each object from one client at a time, without a resourceVersion. */
async function updateAll(writer: ApiConnection, load: WatchFanOut, meter: Meter): Promise<void> {
  const { objects, updates, window } = load;
  let sent = 0;
  const updater = async (first: number): Promise<void> => {
    for (let n = first; sent < updates; n = (n + window) % objects) {
      sent++;
      const { method, path, body } = load.update(n, ++round);
      const sentMs = performance.now();
      const status = await new Promise<number>((onEnd) => writer.request(method, path, body, { onEnd }));
      if (status === 200) meter.latencies.add(performance.now() - sentMs);
      else meter.errors++;
    }
  };
  await Promise.all(Array.from({ length: Math.min(window, objects) }, (_, first) => updater(first)));
}
