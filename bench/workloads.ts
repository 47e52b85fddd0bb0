import { randomBytes } from 'node:crypto';
import {
  decodeLeaseGrantResponse,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  encodeLeaseGrantRequest,
  encodeLeaseKeepAliveRequest,
  encodePutRequest,
  encodeRangeRequest,
  encodeTxnRequest,
} from '../proto/gen/etcd.ts';
import { runEtcdTool } from './etcd-tool.ts';
import { runFanOut } from './fan-out.ts';
import { type LoadResult, openAll, runLoad, type Size } from './load.ts';

/** One line of the table. A new workload is one more entry of `WORKLOADS`. */
export interface Workload {
  readonly name: string;
  readonly sizes: readonly Size[];
  /** Whether each run gets its own newly started members. */
  readonly isFresh?: boolean;
  /** Whether it needs etcd's benchmark tool, which is not installed everywhere. */
  readonly needsTool?: boolean;
  run(urls: readonly string[], size: Size, seconds: number): Promise<LoadResult>;
}

const KEYS = 10_000;
const VALUE_BYTES = 256;
const ONE: Size = { connections: 1, clients: 1 };
const MANY: Size = { connections: 10, clients: 100 };
const CROWD: Size = { connections: 100, clients: 1000 };

/** Returns an 8-byte key, as in etcd's own benchmark. */
const keyOf = (n: number): string => String(n % KEYS).padStart(8, '0');

/** Messages that are encoded before the run, in an order that jumps about. */
function prepared(encode: (n: number) => Uint8Array): (n: number) => Uint8Array {
  const messages = Array.from({ length: KEYS }, (_, n) => encode(n));
  return (n) => messages[(n * 7919) % KEYS] as Uint8Array;
}

function unary(
  name: string,
  path: string,
  of: {
    readonly sizes: readonly Size[];
    readonly messages: () => (n: number) => Uint8Array;
  },
): Workload {
  const { messages, ...rest } = of;
  return {
    name,
    ...rest,
    run: (urls, size, seconds) => runLoad({ urls, path, message: messages(), ...size, seconds }),
  };
}

const putMessages = (): ((n: number) => Uint8Array) => {
  const value = randomBytes(VALUE_BYTES);
  return prepared((n) => encodePutRequest({ ...EMPTY_PUT_REQUEST, key: keyOf(n), value }));
};

const rangeMessages = (serializable: boolean) => (): ((n: number) => Uint8Array) =>
  prepared((n) => encodeRangeRequest({ ...EMPTY_RANGE_REQUEST, key: keyOf(n), serializable }));

const txnMessages = (): ((n: number) => Uint8Array) => {
  const value = randomBytes(VALUE_BYTES);
  return prepared((n) =>
    encodeTxnRequest({
      compare: [],
      success: [{ request: { case: 'requestPut', requestPut: { ...EMPTY_PUT_REQUEST, key: keyOf(n), value } } }],
      failure: [],
    }),
  );
};

/** As in etcd's benchmark, each keep-alive is a stream with one message. */
export const KEEP_ALIVE: Workload = {
  name: 'lease-keep-alive',
  sizes: [MANY],
  run: async (urls, size, seconds) => {
    const message = encodeLeaseKeepAliveRequest({ ID: await grantLease(urls) });
    return runLoad({ urls, path: '/etcdserverpb.Lease/LeaseKeepAlive', message: () => message, ...size, seconds });
  },
};

async function grantLease(urls: readonly string[]): Promise<bigint> {
  const [connection] = await openAll(urls, 1);
  try {
    return await new Promise((resolve, reject) => {
      let id = 0n;
      connection?.unary('/etcdserverpb.Lease/LeaseGrant', encodeLeaseGrantRequest({ TTL: 3600, ID: 0n }), {
        onMessage: (bytes, start, end) => {
          id = decodeLeaseGrantResponse(bytes.subarray(start, end)).ID;
        },
        onEnd: (status) => (status === 0 ? resolve(id) : reject(new Error(`no lease was granted: status ${status}`))),
      });
    });
  } finally {
    connection?.close();
  }
}

/** Roughly etcd's rate, used to size a fan-out, which takes a number of puts. */
const FAN_OUT_PUTS_PER_SECOND = 750;

/** Puts that each reach a thousand watchers; `clients` is the number of watchers. */
const watchFanOut: Workload = {
  name: 'watch-fan-out',
  sizes: [{ connections: 10, clients: 1000 }],
  run: (urls, { connections, clients }, seconds) =>
    runFanOut({
      urls,
      streams: connections,
      watchersPerStream: Math.ceil(clients / connections),
      puts: Math.ceil(FAN_OUT_PUTS_PER_SECOND * seconds),
      window: 8,
      valueBytes: VALUE_BYTES,
    }),
};

/**
 * Roughly etcd's operations per second by number of clients, used to size the tool's runs, which take a number of
 * operations.
 */
const TOOL_RATES: ReadonlyMap<number, number> = new Map([
  [ONE.clients, 800],
  [MANY.clients, 8_000],
  [CROWD.clients, 14_000],
]);

/**
 * The same load, sent by etcd's benchmark tool. A keep-alive is a stream that the client cancels after its response.
 */
function tool(
  name: string,
  command: readonly string[],
  { factor = 1, ...of }: Pick<Workload, 'sizes'> & { readonly factor?: number },
): Workload {
  return {
    ...of,
    name: `tool-${name}`,
    needsTool: true,
    run: (urls, size, seconds) => {
      const perSecond = factor * (TOOL_RATES.get(size.clients) ?? 100 * Math.min(size.clients, 100));
      return runEtcdTool(urls, command, { ...size, operations: Math.ceil(perSecond * seconds) });
    },
  };
}

const TOOL_PUT = ['--sequential-keys', `--key-space-size=${KEYS}`, '--key-size=8', `--val-size=${VALUE_BYTES}`];

/** The workloads that run on warmed-up members. */
const WARM: readonly Workload[] = [
  unary('put', '/etcdserverpb.KV/Put', { sizes: [ONE, MANY, CROWD], messages: putMessages }),
  unary('range', '/etcdserverpb.KV/Range', { sizes: [ONE, MANY, CROWD], messages: rangeMessages(false) }),
  unary('range-serializable', '/etcdserverpb.KV/Range', { sizes: [MANY, CROWD], messages: rangeMessages(true) }),
  unary('txn-put', '/etcdserverpb.KV/Txn', { sizes: [MANY], messages: txnMessages }),
  KEEP_ALIVE,
  watchFanOut,
  tool('put', ['put', ...TOOL_PUT], { sizes: [ONE, MANY, CROWD] }),
  tool('range', ['range', '00000000'], { sizes: [MANY], factor: 2 }),
  tool('txn-put', ['txn-put', ...TOOL_PUT.slice(1)], { sizes: [MANY] }),
  tool('lease-keep-alive', ['lease-keepalive'], { sizes: [MANY], factor: 2 }),
];

/** Loads that are measured on a store that has just been started, too. */
const FRESH: ReadonlySet<string> = new Set(
  ['put', 'range', 'txn-put', 'lease-keep-alive'].flatMap((name) => [name, `tool-${name}`]),
);

/** All workloads. They use 8-byte keys and 256-byte values. */
export const WORKLOADS: readonly Workload[] = [
  ...WARM,
  ...WARM.filter(({ name }) => FRESH.has(name)).map((warm) => ({ ...warm, name: `fresh-${warm.name}`, isFresh: true })),
];
