import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { prefixEnd } from '../../../base/bytes.ts';
import { connectKvClient, type KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';

const PREFIX = 'load/';
const EVERY_MS = 400;
export const CALL = { timeoutMs: 10_000 };

/** Writes new keys until it is stopped, and records the revisions of those that were acknowledged. */
export class Writer {
  readonly acknowledged = new Map<string, number>();
  lastError = '';
  /** Applies from the next connection. */
  options: KvClientOptions;
  #kv: KvClient;
  #count = 0;
  #isStopped = false;
  #running: Promise<void> | undefined;

  constructor(options: KvClientOptions) {
    this.options = options;
    this.#kv = connectKvClient(options);
  }

  /** The current connection. */
  get kv(): KvClient {
    return this.#kv;
  }

  start(): void {
    this.#isStopped = false;
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /** Returns the revisions of the stored keys. */
  async read(): Promise<ReadonlyMap<string, number>> {
    const { kvs } = await this.#kv.range({ ...EMPTY_RANGE_REQUEST, key: PREFIX, rangeEnd: prefixEnd(PREFIX) }, CALL);
    return new Map(kvs.map(decodeKeyValue).map(({ key, modRevision }) => [key, modRevision]));
  }

  /** Asserts that more than `count` writes were acknowledged. */
  assertBeyond(count: number): void {
    assert.ok(this.acknowledged.size > count, this.lastError);
  }

  async #run(): Promise<void> {
    for (; !this.#isStopped; await pause(EVERY_MS)) {
      const key = `${PREFIX}${this.#count++}`;
      try {
        const { header } = await this.#kv.put({ ...EMPTY_PUT_REQUEST, key }, CALL);
        this.acknowledged.set(key, header?.revision ?? 0);
      } catch (error) {
        this.lastError = String(error);
        // The Service chooses a member for each new connection.
        await this.#kv.close();
        this.#kv = connectKvClient(this.options);
      }
    }
  }
}
