/** The object stores of a life, by the path in their URL. */

import { ArchiveError } from '../../../backup/archive-error.ts';
import type { ObjectStore } from '../../../backup/object-store.ts';
import { MemoryStore } from '../../../backup/stores/memory-store.ts';
import type { Prng } from '../../../base/prng.ts';
import type { ArchiveSettings } from '../../../config/backup-options.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import { ARCHIVE } from '../../life/lab.ts';
import { SimStore } from '../archive/store.ts';
import type { World } from '../world.ts';

export class Buckets {
  readonly faults = { failed: 0, lost: 0, outage: 0 };
  /** How long the reads of a machine take, by its address. */
  readonly delays = new Map<string, number>();
  readonly #world: World;
  readonly #prng: Prng;
  readonly #objects = new Map<string, MemoryStore>();
  readonly #destroyed = new Set<string>();

  constructor(world: World, prng: Prng) {
    [this.#world, this.#prng] = [world, prng];
  }

  /** Makes a bucket unreachable for good. */
  destroy(url: string): void {
    this.#destroyed.add(new URL(url).pathname);
  }

  /** Returns a connection from a process on the machine at `address`. */
  open(target: ArchiveSettings['target'], { address, clock }: { address: string; clock: Clock }): ObjectStore {
    const path = target.type === 'file' ? target.path : '';
    const objects = this.#objects.get(path) ?? new MemoryStore();
    this.#objects.set(path, objects);
    const store = new SimStore(objects, { world: this.#world, prng: this.#prng, faults: this.faults, clock });
    const reach = (): SimStore => {
      if (this.#world.network.isOpen(address, ARCHIVE.address) && !this.#destroyed.has(path)) return store;
      throw new ArchiveError('UNAVAILABLE', 'the archive is unreachable');
    };
    const { delays } = this;
    const isSlow = (): boolean => (delays.get(address) ?? 0) > 0;
    const delay = (): Promise<void> => sleep(clock, delays.get(address) ?? 0);
    return {
      put: async (...args) => reach().put(...args),
      async *get(name, range) {
        if (isSlow()) await delay();
        yield* reach().get(name, range);
      },
      list: async (...args) => (isSlow() ? delay().then(() => reach().list(...args)) : reach().list(...args)),
      remove: async (name) => reach().remove(name),
      close: () => undefined,
    };
  }
}
