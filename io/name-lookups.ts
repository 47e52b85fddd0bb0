import { BoundedMap } from '../base/bounded-map.ts';
import type { Clock } from './interfaces.ts';
import { IO_LIMITS } from './limits.ts';

/** Returns the records of a name, and none if it does not exist. It rejects if the name service does not know. */
export type LookUp = (name: string) => Promise<readonly string[]>;

interface LastLookup {
  /** From the last lookup that had an answer. */
  readonly records: readonly string[];
  readonly hasFailed: boolean;
}

/**
 * Keeps the lookups of one name from delaying those of others. The system's resolver has few threads, cannot be
 * canceled, and holds a thread for many seconds if it gets no answer. So all callers share one lookup of a name, which
 * outlasts their deadlines, and the names whose last lookup failed take turns on one thread.
 */
export class NameLookups {
  readonly #lookUp: LookUp;
  readonly #clock: Clock;
  readonly #running = new Map<string, Promise<readonly string[]>>();
  readonly #last = new BoundedMap<LastLookup>(IO_LIMITS.rememberedNamesBytes);
  #retries: Promise<unknown> = Promise.resolve();

  constructor(lookUp: LookUp, clock: Clock) {
    this.#lookUp = lookUp;
    this.#clock = clock;
  }

  /** Returns the name service's answer. Errors: those of the lookup. */
  current(name: string): Promise<readonly string[]> {
    const running = this.#running.get(name);
    if (running !== undefined) return running;
    if (this.#running.size >= IO_LIMITS.maxLookups) return Promise.reject(new Error('too many lookups are running'));
    const isRetry = this.#last.get(name)?.hasFailed === true;
    const turn = isRetry ? this.#retries : Promise.resolve();
    const lookup = turn.then(() => this.#run(name));
    this.#running.set(name, lookup);
    if (isRetry) this.#retries = lookup.catch(() => undefined);
    return lookup;
  }

  /** Like `current`, but returns the name's last records if the name service is slow or fails. */
  currentOrLast(name: string): Promise<readonly string[]> {
    const last = this.#last.get(name)?.records ?? [];
    const lookup = this.current(name);
    if (last.length === 0) return lookup;
    return new Promise((resolve) => {
      const cancel = this.#clock.after(IO_LIMITS.freshLookupMs, () => resolve(last));
      void lookup.then(resolve, () => resolve(last)).then(cancel);
    });
  }

  async #run(name: string): Promise<readonly string[]> {
    try {
      const records = await this.#lookUp(name);
      this.#last.set(name, { records, hasFailed: false });
      return records;
    } catch (error) {
      this.#last.set(name, { records: this.#last.get(name)?.records ?? [], hasFailed: true });
      throw error;
    } finally {
      this.#running.delete(name);
    }
  }
}
