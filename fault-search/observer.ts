import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { BoundedMap } from '../base/bounded-map.ts';
import { connectKvClient } from '../etcd-client/grpc-client.ts';
import type { KvClient, WatchStream } from '../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST, EMPTY_WATCH_CREATE_REQUEST, type KeyValue } from '../proto/gen/etcd.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { withAllocated } from './state/assigned.ts';
import { type Entry, entryOf, type Snapshot } from './state/entry.ts';

/** A creation has no `before`, and a deletion no `after`. */
export interface Change {
  readonly before: Entry | undefined;
  readonly after: Entry | undefined;
  readonly revision: number;
}

const ALL_KEYS = { key: '\0', rangeEnd: '\0' };
const DELETE = 1;

/** Mirrors the store through its etcd API, which faults aimed at the program do not affect. */
export class Observer {
  readonly #endpoints: readonly string[];
  readonly #onChange: (change: Change) => void;
  readonly #signal: AbortSignal;
  #entries = new Map<string, Entry>();
  #kv: KvClient;
  #stream: WatchStream | undefined;
  #revision = 0;

  /** `signal` is aborted before `close` is called. */
  constructor(endpoints: readonly string[], onChange: (change: Change) => void, signal: AbortSignal) {
    this.#signal = signal;
    this.#endpoints = endpoints;
    this.#onChange = onChange;
    this.#kv = connectKvClient({ endpoints });
  }

  get kv(): KvClient {
    return this.#kv;
  }

  /** The revision of the last change that the mirror has. */
  get revision(): number {
    return this.#revision;
  }

  /** Reads the store, without reporting its contents as changes, and follows it until `close`. */
  async start(): Promise<void> {
    this.#entries = new Map([...(await this.#read())].map(([key, entry]) => [key, withAllocated(entry)]));
    void this.#follow();
  }

  snapshot(): Snapshot {
    return [...this.#entries.values()];
  }

  /** Resolves when the mirror has every change that is committed now. Errors: a timeout, the signal's reason. */
  async catchUp(): Promise<void> {
    const request = { ...EMPTY_RANGE_REQUEST, key: '\0', countOnly: true };
    const endMs = performance.now() + RUNNER_LIMITS.catchUpMs;
    for (let wanted: number | undefined; ; await sleep(RUNNER_LIMITS.pollMs)) {
      this.#signal.throwIfAborted();
      wanted ??= (await this.#kv.range(request, { timeoutMs: RUNNER_LIMITS.storeCallMs }).catch(() => undefined))
        ?.header?.revision;
      if (wanted !== undefined && wanted <= this.#revision) return;
      if (performance.now() > endMs) throw new Error('the store of the test cluster does not respond');
    }
  }

  /** Drops the connections, which may lead to a member that is frozen or cut off, and reads the store again. */
  reconnect(): void {
    const old = this.#kv;
    this.#kv = connectKvClient({ endpoints: this.#endpoints });
    this.#stream?.close();
    void old.close();
  }

  async close(): Promise<void> {
    this.#stream?.close();
    await this.#kv.close();
  }

  async #read(): Promise<Map<string, Entry>> {
    const { header, kvs } = await this.#kv.range({ ...EMPTY_RANGE_REQUEST, ...ALL_KEYS });
    this.#revision = header?.revision ?? 0;
    const entries = kvs.flatMap((row) => sharedEntryOf(decodeKeyValue(row)) ?? []);
    return new Map(entries.map((entry) => [entry.key, entry]));
  }

  async #follow(): Promise<void> {
    for (let isFirst = true; !this.#signal.aborted; isFirst = false) {
      try {
        if (!isFirst) this.#replace(await this.#read());
        await this.#watch();
      } catch {
        // The member is down. `catchUp` waits until another one responds.
        await sleep(RUNNER_LIMITS.pollMs);
      }
    }
  }

  async #watch(): Promise<void> {
    const stream = this.#kv.watch({ requireLeader: true });
    this.#stream = stream;
    try {
      stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, ...ALL_KEYS, startRevision: this.#revision + 1 });
      for (let responses = await stream.next(); responses !== undefined; responses = await stream.next()) {
        if (responses.some(({ canceled }) => canceled)) return;
        for (const { type, kv } of responses.flatMap(({ events }) => events)) {
          if (kv === undefined) continue;
          const row = decodeKeyValue(kv);
          this.#revision = row.modRevision;
          this.#set(row.key, type === DELETE ? undefined : entryOf(row));
        }
      }
    } finally {
      stream.close();
    }
  }

  #replace(entries: ReadonlyMap<string, Entry>): void {
    for (const key of new Set([...this.#entries.keys(), ...entries.keys()]))
      if (this.#entries.get(key)?.modRevision !== entries.get(key)?.modRevision) this.#set(key, entries.get(key));
  }

  #set(key: string, stored: Entry | undefined): void {
    const before = this.#entries.get(key);
    const after = stored && withAllocated(stored, before);
    if (after === undefined) this.#entries.delete(key);
    else this.#entries.set(key, after);
    if (before !== undefined || after !== undefined) this.#onChange({ before, after, revision: this.#revision });
  }
}

/** By key and digest of the value. */
const parsed = new BoundedMap<Entry | undefined>(RUNNER_LIMITS.sharedEntryBytes);

/** Runs start with the same large objects. If these share their body, they are parsed and normalized only once. */
function sharedEntryOf(row: KeyValue): Entry | undefined {
  const { key, value, createRevision, modRevision, lease } = row;
  const id = `${key} ${createHash('sha256').update(value).digest('base64')}`;
  const entry = parsed.derive(
    id,
    () => entryOf(row),
    () => 4 * value.length,
  );
  return entry && { ...entry, createRevision, modRevision, lease };
}
