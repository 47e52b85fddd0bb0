import type { MemberFact, Shortage } from '../observer.ts';

export interface ShortageWatchOptions {
  readonly minFreeDiskBytes: number;
  /** Returns the free disk space, or undefined if the system does not report it. */
  readonly freeDiskBytes: () => Promise<number | undefined>;
  readonly onFact: (fact: MemberFact) => void;
}

/** Measures whether this member is running out of space. `SpaceGuard` decides what follows for the cluster. */
export class ShortageWatch {
  readonly #options: ShortageWatchOptions;
  readonly #shortages = new Set<Shortage>();

  constructor(options: ShortageWatchOptions) {
    this.#options = options;
  }

  /** The result of the last measurement. */
  get shortage(): Shortage | undefined {
    return [...this.#shortages][0];
  }

  async measure(): Promise<void> {
    const { freeDiskBytes, minFreeDiskBytes } = this.#options;
    const freeBytes = await freeDiskBytes().catch(() => undefined);
    this.#update('disk space', freeBytes ?? Number.POSITIVE_INFINITY, minFreeDiskBytes);
  }

  /** A shortage begins below `minBytes`, and ends at twice as much. */
  #update(resource: Shortage, freeBytes: number, minBytes: number): void {
    const wasShort = this.#shortages.has(resource);
    const isShort = freeBytes < (wasShort ? 2 * minBytes : minBytes);
    if (isShort === wasShort) return;
    if (isShort) this.#shortages.add(resource);
    else this.#shortages.delete(resource);
    this.#options.onFact({ type: isShort ? 'shortage' : 'shortageOver', resource, freeBytes });
  }
}
