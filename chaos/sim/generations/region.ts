import { Archive } from '../../../backup/archive.ts';
import { ArchiveError } from '../../../backup/archive-error.ts';
import { INLINE_CODEC } from '../../../backup/format/codec.ts';
import type { ObjectStore } from '../../../backup/object-store.ts';
import { MemoryStore } from '../../../backup/stores/memory-store.ts';
import { Prng } from '../../../base/prng.ts';
import { StoreError } from '../../../base/store-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { sleep } from '../../../io/timers.ts';
import { GENERATION_LIMITS } from '../../../server/master/state/generation/limits.ts';
import type { GenerationEvent } from '../../checkers/generations.ts';
import { SimStore } from '../archive/store.ts';
import type { SimProcess } from '../sim-member.ts';
import type { World } from '../world.ts';

/** The archive's name in the network. */
export const ARCHIVE = 'archive';

/** What the clusters of a run share: the network, the archive and the history. */
export class Region {
  readonly world: World;
  readonly prng: Prng;
  readonly objects = new MemoryStore();
  readonly events: GenerationEvent[] = [];
  /** The members that serve clients, by machine. */
  readonly serving = new Map<string, KvClient>();

  constructor(world: World) {
    this.world = world;
    this.prng = new Prng(world.prng.uint32());
  }

  record(event: GenerationEvent): void {
    this.events.push(event);
    this.world.note(() => JSON.stringify(event));
  }

  /** Waits for a random time. Short waits are more likely. */
  sleepUpTo(maxMs: number): Promise<void> {
    return this.world.clock.sleep(maxMs * this.prng.unit() ** 2);
  }

  archiveOn(store: ObjectStore): Archive {
    return new Archive(store, { keys: [], codec: INLINE_CODEC, random: new Prng(this.prng.uint32()) });
  }

  /** Returns a process's connection to the archive. */
  openStore({ machine, clock }: SimProcess): ObjectStore {
    const { world } = this;
    const faults = { failed: 0, lost: 0, outage: 0 };
    const store = new SimStore(this.objects, { world, clock, prng: new Prng(this.prng.uint32()), faults });
    const reach = (): SimStore => {
      if (world.network.isOpen(machine.name, ARCHIVE)) return store;
      throw new ArchiveError('UNAVAILABLE', 'the archive is unreachable');
    };
    return {
      put: async (...args) => reach().put(...args),
      get: (name) => reach().get(name),
      list: async (...args) => reach().list(...args),
      remove: async (name) => reach().remove(name),
      close: () => undefined,
    };
  }

  /** Returns a process's client of the member at a URL. A call that gets no response times out. */
  connect({ machine, clock }: SimProcess, url: string): KvClient {
    const there = new URL(url).hostname;
    const call = async (method: string, args: readonly unknown[]): Promise<unknown> => {
      await sleep(clock, 5 * this.prng.unit());
      const kv = this.world.network.isOpen(machine.name, there) ? this.serving.get(there) : undefined;
      return new Promise((resolve, reject) => {
        clock.after(GENERATION_LIMITS.peerMs, () => reject(new StoreError('DEADLINE_EXCEEDED')));
        const response: Promise<unknown> | undefined = kv && Reflect.apply(Reflect.get(kv, method), kv, args);
        const respond = (): unknown => clock.after(1, () => resolve(response));
        response?.then(respond, respond);
      });
    };
    return new Proxy({} as KvClient, {
      get:
        (_, method: string) =>
        async (...args: readonly unknown[]) =>
          method === 'close' ? undefined : call(method, args),
    });
  }
}
