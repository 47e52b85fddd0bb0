import { setTimeout as pause } from 'node:timers/promises';
import { utf8Bytes } from '../../../base/bytes.ts';
import { EMPTY_PUT_REQUEST, type WatchResponse } from '../../../proto/gen/etcd.ts';
import type { Violations } from '../../checkers/operation.ts';
import { checkWatches, type WatchMessage, type WatchRecord } from '../../checkers/watches.ts';
import type { ClusterUnderTest, ClusterWorkload } from '../../kubernetes/workload.ts';
import { changeOf, revisionOf } from '../../sim/records.ts';
import type { ChaosClient } from '../clients.ts';
import { Watcher } from '../watcher.ts';
import { ClientGroup, type ClientWork } from './client-group.ts';
import type { StoreWorkloadOptions } from './options.ts';

/**
 * A workload of watches that resume on another member when theirs dies. Each covers part of the keys, and their clients
 * also write.
 */
export function watches(options: StoreWorkloadOptions): ClusterWorkload {
  return new ClientGroup('watches', options, () => new Watches(options));
}

/** The prefixes that the watches follow: all keys, keys of their own, and the keys of other workloads. */
const PREFIXES = ['', 'w/', 'r/', 't/'] as const;

class Watches implements ClientWork {
  readonly #options: StoreWorkloadOptions;
  readonly #records: WatchRecord[] = [];
  readonly #behind: string[] = [];

  constructor(options: StoreWorkloadOptions) {
    this.#options = options;
  }

  async run(client: ChaosClient, until: AbortSignal): Promise<void> {
    const received: WatchMessage[] = [];
    const prefix = PREFIXES[client.id % PREFIXES.length] ?? '';
    const prevKv = client.id % 2 === 0;
    this.#records.push({ client: client.id, prefix, from: 1, received, prevKv });
    const take = (response: WatchResponse): void => void received.push(messageFrom(response));
    const watcher = new Watcher({ kv: client.kv, prng: client.prng, prefix, prevKv, take });
    const [behind] = await Promise.all([watcher.run(until), this.#write(client, until)]);
    if (behind !== undefined) this.#behind.push(`client ${client.id}: ${behind}`);
  }

  async check(cluster: ClusterUnderTest): Promise<Violations> {
    const { log } = await this.#options.history.read(cluster);
    return [...this.#behind, ...checkWatches(log, this.#records)];
  }

  async #write(client: ChaosClient, until: AbortSignal): Promise<void> {
    for (let count = 0; !until.aborted; count++) {
      const key = `w/${client.prng.between(1, 3)}`;
      const put = { ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(`w${client.id}.${count}`) };
      await client.call((kv, options) => kv.put(put, options));
      await pause(client.prng.unit() * 10 * this.#options.thinkMs);
    }
  }
}

function messageFrom(response: WatchResponse): WatchMessage {
  const events = response.events.map((event) => ({ revision: revisionOf(event), change: changeOf(event) }));
  return { events, revision: response.header?.revision ?? 0, isProgress: events.length === 0 };
}
