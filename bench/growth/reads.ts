import { decodeRangeResponse, EMPTY_RANGE_REQUEST, encodeRangeRequest } from '../../proto/gen/etcd.ts';
import { openAll, runLoad } from '../load.ts';
import type { Side } from '../servers.ts';
import { ALL, call, keyOf, VALUE_BYTES } from './fill.ts';
import { type GrowthRow, type Stage, type Taken, take } from './row.ts';

const RANGE = '/etcdserverpb.KV/Range';
/** The minimum duration of a run. In a much shorter one, a single pause would decide the result. */
const SECONDS = 0.5;
const PAGES = [500, 10_000];
const MAX_ROUNDS = 3;

/** Measures counting all keys, and reading them in pages. */
export async function readRows(stage: Stage): Promise<readonly GrowthRow[]> {
  const { keys } = stage;
  const few = { ...stage, rounds: Math.min(MAX_ROUNDS, stage.rounds) };
  const warmed = async (what: Taken, measure: (side: Side) => Promise<number>): Promise<GrowthRow> => {
    for (const side of stage.sides) await measure(side);
    return take(few, what, measure);
  };
  const rows = [await warmed({ name: 'count of all keys', unit: 'ms' }, ({ urls }) => countMs(urls, keys))];
  for (const page of PAGES) {
    const what = { name: `paging by ${page}, one key`, unit: 'us' } as const;
    rows.push(await warmed(what, ({ urls }) => pagingUsPerKey(urls, keys, page)));
  }
  return rows;
}

/** Returns the median time for one client to count all keys, in milliseconds. Rejects if the count is wrong. */
async function countMs(urls: readonly string[], keys: number): Promise<number> {
  const message = encodeRangeRequest({ ...EMPTY_RANGE_REQUEST, ...ALL, countOnly: true, serializable: true });
  const [connection] = await openAll(urls, 1);
  if (connection === undefined) throw new RangeError('counting needs a URL');
  await call(connection, RANGE, message, (response) => {
    const { count } = decodeRangeResponse(response);
    if (count !== keys) throw new RangeError(`${count} keys were counted where ${keys} are`);
  });
  connection.close();
  const load = { urls, path: RANGE, message: () => message, connections: 1, clients: 1, seconds: SECONDS };
  return (await runLoad(load)).p50Ms;
}

/** Repeatedly reads all keys with their values in pages of `pageKeys`. Returns the microseconds per key. */
async function pagingUsPerKey(urls: readonly string[], keys: number, pageKeys: number): Promise<number> {
  const [connection] = await openAll(urls, 1);
  if (connection === undefined) throw new RangeError('paging needs a URL');
  const startedMs = performance.now();
  let [bytes, keysRead] = [0, 0];
  do {
    for (let from = 0; from < keys; from += pageKeys) {
      const page = { ...EMPTY_RANGE_REQUEST, key: keyOf(from), rangeEnd: ALL.rangeEnd, limit: pageKeys };
      await call(connection, RANGE, encodeRangeRequest({ ...page, serializable: true }), (response) => {
        bytes += response.length;
      });
    }
    keysRead += keys;
  } while (performance.now() - startedMs < 1000 * SECONDS);
  const elapsedMs = performance.now() - startedMs;
  connection.close();
  if (bytes < keysRead * VALUE_BYTES) throw new RangeError(`received only ${bytes} bytes for ${keysRead} keys`);
  return (1000 * elapsedMs) / keysRead;
}
