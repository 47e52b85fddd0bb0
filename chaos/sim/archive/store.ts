import { ArchiveError } from '../../../backup/archive-error.ts';
import type { ByteRange, ObjectStore, Pieces, StoredObject } from '../../../backup/object-store.ts';
import type { MemoryStore } from '../../../backup/stores/memory-store.ts';
import type { Prng } from '../../../base/prng.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import type { World } from '../world.ts';

/** The probabilities of an object store's faults, per request. They end when the world is healed. */
export interface StoreFaults {
  /** The request fails, before or after it took effect. */
  readonly failed: number;
  /** An upload is acknowledged and not stored. */
  readonly lost: number;
  /** The store becomes unreachable for this process for up to two seconds. */
  readonly outage: number;
}

/** One process's connection to the shared objects. An upload that was sent arrives even if the process has crashed. */
export class SimStore implements ObjectStore {
  readonly #objects: MemoryStore;
  readonly #options: {
    readonly world: World;
    readonly clock: Clock;
    readonly prng: Prng;
    readonly faults: StoreFaults;
  };
  #outageUntilMs = 0;

  constructor(objects: MemoryStore, options: { world: World; clock: Clock; prng: Prng; faults: StoreFaults }) {
    this.#objects = objects;
    this.#options = options;
  }

  async put(name: string, content: Pieces): Promise<void> {
    const pieces: Uint8Array[] = [];
    for await (const piece of content) pieces.push(piece);
    await this.#request(async () => {
      const isLost = this.#happens('lost');
      this.#options.world.note(() => `archive: ${name} ${isLost ? 'is lost' : 'is stored'}`);
      if (!isLost) await this.#objects.put(name, pieces);
    });
  }

  async *get(name: string, range?: ByteRange): AsyncGenerator<Uint8Array, void> {
    yield* await this.#request(async () => this.#objects.get(name, range));
  }

  list(prefix: string, after?: string, limit?: number): Promise<readonly StoredObject[]> {
    return this.#request(() => this.#objects.list(prefix, after, limit));
  }

  remove(name: string): Promise<void> {
    return this.#request(() => this.#objects.remove(name));
  }

  close(): void {
    // A crash ends the connection: the process's clock stops, so no response arrives.
  }

  async #request<T>(effect: () => Promise<T>): Promise<T> {
    const { world, clock, prng } = this.#options;
    const latencyMs = (): number => 1 + 300 * prng.unit() ** 8;
    if (this.#happens('outage')) this.#outageUntilMs = world.clock.nowMs() + 2000 * prng.unit();
    await world.clock.sleep(latencyMs());
    const isRejected = this.#happens('failed') || world.clock.nowMs() < this.#outageUntilMs;
    const result = isRejected ? undefined : { value: await effect() };
    await sleep(clock, latencyMs());
    if (result === undefined || this.#happens('failed')) throw new ArchiveError('UNAVAILABLE', 'an injected failure');
    return result.value;
  }

  #happens(fault: keyof StoreFaults): boolean {
    const { world, prng, faults } = this.#options;
    return !world.isOver && prng.chance(faults[fault]);
  }
}
