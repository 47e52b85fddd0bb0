import { BACKEND_LIMITS } from './limits.ts';

type Value = Uint8Array | undefined;

interface Lookup {
  readonly keys: readonly Buffer[];
  readonly resolve: (values: readonly Value[]) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Runs lookups on a bounded number of pool threads, because the log's writes need one too. A large lookup is divided
 * among them, and small ones that wait are merged. Small ones go first, so that a list does not delay an entry.
 */
export class LookupQueue {
  readonly #getMany: (keys: Buffer[]) => Promise<readonly Value[]>;
  readonly #small: Lookup[] = [];
  readonly #parts: Lookup[] = [];
  #running = 0;
  #turns = 0;

  constructor(getMany: (keys: Buffer[]) => Promise<readonly Value[]>) {
    this.#getMany = getMany;
  }

  /** Returns one value for each key, in order. */
  async get(keys: readonly Buffer[]): Promise<readonly Value[]> {
    const { lookupKeys } = BACKEND_LIMITS;
    if (keys.length <= lookupKeys) return this.#add(this.#small, keys);
    const parts: Promise<readonly Value[]>[] = [];
    for (let at = 0; at < keys.length; at += lookupKeys)
      parts.push(this.#add(this.#parts, keys.slice(at, at + lookupKeys)));
    // No lookup may be running when the caller sees an error.
    await Promise.allSettled(parts);
    return (await Promise.all(parts)).flat();
  }

  #add(queue: Lookup[], keys: readonly Buffer[]): Promise<readonly Value[]> {
    return new Promise((resolve, reject) => {
      queue.push({ keys, resolve, reject });
      if (this.#running < lookupThreads()) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#running++;
    for (let batch = this.#take(); batch.length > 0; batch = this.#take()) {
      try {
        const values = await this.#getMany(batch.flatMap(({ keys }) => keys));
        let at = 0;
        for (const { keys, resolve } of batch) resolve(values.slice(at, (at += keys.length)));
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
    }
    this.#running--;
  }

  /** Takes turns between the queues, so that neither starves. */
  #take(): readonly Lookup[] {
    if (this.#small.length === 0 || (this.#parts.length > 0 && ++this.#turns % 2 === 0))
      return this.#parts.splice(0, 1);
    let keys = 0;
    const end = this.#small.findIndex((lookup) => (keys += lookup.keys.length) > BACKEND_LIMITS.lookupKeys);
    return this.#small.splice(0, end < 0 ? this.#small.length : end);
  }
}

/** Returns half of the pool's threads, of which libuv has four by default. */
function lookupThreads(): number {
  threads ??= Math.min(
    BACKEND_LIMITS.maxLookupThreads,
    Math.ceil((Number(process.env['UV_THREADPOOL_SIZE']) || 4) / 2),
  );
  return threads;
}

let threads: number | undefined;
