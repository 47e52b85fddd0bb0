import { randomBytes, randomInt } from 'node:crypto';
import {
  decodeKeyValue,
  decodeRangeResponse,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  encodePutRequest,
  encodeRangeRequest,
  type KeyValue,
  type RangeRequest,
} from '../../proto/gen/etcd.ts';
import { CallError, call, keyOf } from '../growth/fill.ts';
import type { GrpcConnection } from '../grpc-connection.ts';
import { openAll } from '../load.ts';

export const VALUE_BYTES = 10_000;
const CLIENTS = 32;
/** The codes of a put that timed out: Unavailable, and Unknown from etcd. */
const LATE = [14, 2];
const ATTEMPTS = 10;
const NOISE_BYTES = 64 * 1024 ** 2;
/** A prime that is larger than any number of keys, so its multiples visit every key once. */
const STRIDE = 104_395_303;

/** Keys with values that do not compress. A value follows from its key, so that every read can be checked. */
export class Data {
  readonly keys: number;
  readonly #valueBytes: number;
  readonly #noise = randomBytes(NOISE_BYTES);

  constructor(megabytes: number, valueBytes = VALUE_BYTES) {
    this.keys = Math.ceil((megabytes * 1e6) / valueBytes);
    this.#valueBytes = valueBytes;
  }

  /** Puts every key once, in scattered order. */
  async fill(urls: readonly string[]): Promise<void> {
    let next = 0;
    await withClients(urls, async (connection) => {
      while (next < this.keys) await this.putPatiently(connection, (next++ * STRIDE) % this.keys);
    });
  }

  anyKey(): number {
    return randomInt(this.keys);
  }

  put(connection: GrpcConnection, n: number): Promise<void> {
    const request = encodePutRequest({ ...EMPTY_PUT_REQUEST, key: keyOf(n), value: this.#valueOf(n) });
    return call(connection, '/etcdserverpb.KV/Put', request);
  }

  /** Repeats a put that timed out, as happens to a member that is short of page cache. */
  async putPatiently(connection: GrpcConnection, n: number): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.put(connection, n);
      } catch (error) {
        if (!(error instanceof CallError && LATE.includes(error.status)) || attempt === ATTEMPTS) throw error;
      }
    }
  }

  /** Returns the keys of a range. Rejects if a value is wrong. */
  async range(connection: GrpcConnection, request: Partial<RangeRequest>): Promise<readonly string[]> {
    let keys: readonly string[] = [];
    await call(
      connection,
      '/etcdserverpb.KV/Range',
      encodeRangeRequest({ ...EMPTY_RANGE_REQUEST, ...request }),
      (bytes) => {
        keys = decodeRangeResponse(bytes)
          .kvs.map((kv) => decodeKeyValue(kv))
          .map((kv) => (this.isRight(kv) ? kv.key : ''));
      },
    );
    if (keys.includes('')) throw new Error('a read returned a wrong value');
    return keys;
  }

  async get(connection: GrpcConnection, n: number): Promise<void> {
    if ((await this.range(connection, { key: keyOf(n) })).length !== 1) throw new Error(`key ${n} is missing`);
  }

  isRight({ key, value }: KeyValue): boolean {
    return this.#valueOf(Number(key)).equals(value);
  }

  #valueOf(n: number): Buffer {
    const at = (n * 104_729) % (NOISE_BYTES - this.#valueBytes);
    return this.#noise.subarray(at, at + this.#valueBytes);
  }
}

/** Runs 32 clients on four connections to each URL. */
export async function withClients(
  urls: readonly string[],
  client: (connection: GrpcConnection) => Promise<void>,
): Promise<void> {
  const connections = await openAll(urls, 4 * urls.length);
  try {
    const clients = Array.from({ length: CLIENTS }, (_, i) => connections[i % connections.length] as GrpcConnection);
    await Promise.all(clients.map(client));
  } finally {
    for (const connection of connections) connection.close();
  }
}
