import {
  decodeKeyValue,
  decodeWatchResponse,
  EMPTY_WATCH_CREATE_REQUEST,
  encodeWatchRequest,
} from '../../proto/gen/etcd.ts';
import { client } from '../../test/kit/cluster.ts';
import { eventually } from '../../test/kit/wait.ts';
import { installClients } from '../clients.ts';
import { ALL, CallError } from '../growth/fill.ts';
import { GrpcConnection } from '../grpc-connection.ts';
import { markdown, median, pairRatios, spreadText } from '../report.ts';
import { orderIn } from '../rounds.ts';
import { Data, VALUE_BYTES, withClients } from './data.ts';
import { MEMBER, type Stage, secondsSince, withStage } from './stage.ts';

const ROWS = {
  puts: 'puts that fill the store, per second',
  reads: 'reads of any key, per second',
  start: 'seconds from a kill until healthy',
  list: 'a list in pages of 500, MB per second',
  updates: 'updates of any key under a watcher with `prev_kv`, per second',
};
type Found = Partial<Record<keyof typeof ROWS, number>>;

const LOAD_SECONDS = 8;
/** etcd counts the remaining keys for each page, so a whole list of a large store would take it very long. */
const LIST_SECONDS = 15;

export interface Size {
  readonly megabytes: number;
  readonly limitMib: number;
  readonly rounds: number;
  readonly valueBytes: number;
  /** The checkout of another build of Keelson. */
  readonly baseline: string | undefined;
  readonly log: (line: string) => void;
}

/** Measures one member of each side in turn, with new data in every round. Returns a table. */
export async function measureRates({ megabytes, limitMib, rounds, log }: Size): Promise<string> {
  installClients();
  const data = new Data(megabytes);
  const sides = [
    { name: 'Keelson', command: MEMBER, found: [] as Found[] },
    { name: 'etcd', command: [client('ETCD'), '--snapshot-count=10000'], found: [] as Found[] },
  ] as const;
  for (let round = 1; round <= rounds; round++)
    for (const side of orderIn(round, sides)) {
      const found = await withStage({ members: 1 }, limitMib, (stage) => measureSide(stage, side.command, data));
      log(`round ${round}, ${side.name}: ${JSON.stringify(found)}`);
      side.found.push(found);
    }
  const rows = Object.entries(ROWS).map(([row, name]) => {
    const [ours = [], theirs = []] = sides.map(({ found }) => found.map((each) => each[row as keyof Found]));
    const paired = (own: typeof ours): number[] =>
      own.filter(
        (value, i): value is number => value !== undefined && ours[i] !== undefined && theirs[i] !== undefined,
      );
    return [name, cellOf(ours), cellOf(theirs), spreadText(pairRatios(paired(ours), paired(theirs)))];
  });
  return markdown(['load', 'Keelson', 'etcd', 'ratio (min–max)'], rows);
}

function cellOf(values: readonly (number | undefined)[]): string {
  const measured = values.filter((value) => value !== undefined);
  const failed = values.length - measured.length;
  const figure = measured.length === 0 ? [] : [Number(median(measured).toPrecision(3)).toLocaleString('en')];
  return [...figure, ...(failed === 0 ? [] : [`failed in ${failed} of ${values.length} rounds`])].join('; ');
}

/** Leaves out the remaining loads once a call has failed, or the kernel has killed the member. */
async function measureSide(stage: Stage, command: readonly string[], data: Data): Promise<Found> {
  const urls = stage.layouts.map(({ clientUrl }) => clientUrl);
  const found: Found = {};
  try {
    await stage.start(0, command);
    let startMs = performance.now();
    await data.fill(urls);
    found.puts = data.keys / secondsSince(startMs);
    startMs = performance.now();
    found.reads = (await repeat(urls, (connection) => data.get(connection, data.anyKey()))) / secondsSince(startMs);
    startMs = performance.now();
    await stage.start(0, command);
    found.start = secondsSince(startMs);
    const connection = await GrpcConnection.open(urls[0] ?? '');
    try {
      found.list = await listRate(connection, data);
      found.updates = await watchedRate(connection, urls, data);
    } finally {
      connection.close();
    }
  } catch (error) {
    if (error instanceof CallError) return found;
    await eventually('a kill', () => stage.groups[0]?.wasKilled, { timeoutMs: 2000 }).catch(() =>
      Promise.reject(error),
    );
  }
  return found;
}

/** Returns how often the clients have made the request. */
async function repeat(
  urls: readonly string[],
  request: (connection: GrpcConnection) => Promise<void>,
): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  await withClients(urls, async (connection) => {
    for (; secondsSince(startMs) < LOAD_SECONDS; count++) await request(connection);
  });
  return count;
}

async function listRate(connection: GrpcConnection, data: Data): Promise<number> {
  const startMs = performance.now();
  let listed = 0;
  for (let key: string = ALL.key; listed < data.keys && secondsSince(startMs) < LIST_SECONDS; ) {
    const page = await data.range(connection, { ...ALL, key, limit: 500 });
    if (page.length === 0) throw new Error(`the list lacks ${data.keys - listed} keys`);
    listed += page.length;
    key = `${page.at(-1)}\0`;
  }
  return (listed * VALUE_BYTES) / 1e6 / secondsSince(startMs);
}

/** The time ends when the watcher has every update with its previous value. */
async function watchedRate(connection: GrpcConnection, urls: readonly string[], data: Data): Promise<number> {
  const seen = { isCreated: false, isEnded: false, events: 0 };
  const stream = connection.stream('/etcdserverpb.Watch/Watch', {
    onMessage: (bytes, start, end) => {
      const { events } = decodeWatchResponse(bytes.subarray(start, end));
      seen.isCreated = true;
      seen.events += events.filter(({ prevKv }) => prevKv !== undefined && data.isRight(decodeKeyValue(prevKv))).length;
    },
    onEnd: () => {
      seen.isEnded = true;
    },
  });
  const createRequest = { ...EMPTY_WATCH_CREATE_REQUEST, ...ALL, prevKv: true };
  connection.send(stream, encodeWatchRequest({ requestUnion: { case: 'createRequest', createRequest } }));
  await eventually('the watch', () => seen.isCreated);
  const startMs = performance.now();
  const updates = await repeat(urls, (each) => data.putPatiently(each, data.anyKey()));
  await eventually('all events', () => seen.events >= updates || seen.isEnded, { timeoutMs: 120_000, everyMs: 10 });
  if (seen.isEnded) throw new Error('the watch has ended');
  return updates / secondsSince(startMs);
}
