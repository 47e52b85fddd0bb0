import { type LoadResult, Meter } from '../load.ts';
import { ApiConnection, type ApiTarget } from './api-connection.ts';

/** The query of a streaming list. */
export const WATCH_LIST = 'watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true';
/** An annotation of the bookmark after the last object, and how far from the end of that event it begins at most. */
const END_MARK = '"k8s.io/initial-events-end":"true"';
const END_BYTES = 512;

/** Starts informers in sequence. An operation is the full state of a collection, streamed as a watch. */
export async function runWatchLists(load: {
  readonly target: ApiTarget;
  readonly path: string;
  readonly seconds: number;
}): Promise<LoadResult> {
  const connection = await ApiConnection.open(load.target);
  const meter = new Meter();
  const endMs = performance.now() + load.seconds * 1000;
  while (performance.now() < endMs && !connection.isClosed) {
    const sentMs = performance.now();
    if (await initialState(connection, `${load.path}?${WATCH_LIST}`)) meter.latencies.add(performance.now() - sentMs);
    else meter.errors++;
  }
  const result = meter.result(meter.latencies.count);
  connection.close();
  return result;
}

/** Reads the initial state from a watch. Returns false if the watch ends before the state is complete. */
function initialState(connection: ApiConnection, path: string): Promise<boolean> {
  return new Promise((resolve) => {
    let last = Buffer.alloc(0);
    const stream = connection.request('GET', path, undefined, {
      onData: (piece) => {
        last = Buffer.concat([last, piece.subarray(-END_BYTES)]).subarray(-END_BYTES);
        if (!last.includes(END_MARK)) return;
        connection.cancel(stream);
        resolve(true);
      },
      onEnd: () => resolve(false),
    });
  });
}
