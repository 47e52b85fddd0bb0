import type { Located } from '../objects.ts';
import { type Affected, kindIn, kindText } from './effects.ts';

/** What a restore does to an object that was created, deleted or written after the point. */
export type Fate = 'forgotten' | 'returned' | 'changed';

/** The number of a kind's objects with each fate. */
export type KindCount = Pick<Affected, 'kind' | 'group'> & Readonly<Record<Fate, number>>;

/** Counts fates by kind. The first one for an object counts. */
export class KindCounts {
  readonly #keys = new Set<string>();
  readonly #counts = new Map<string, KindCount>();

  add({ key, definition }: Located, fate: Fate): void {
    if (this.#keys.has(key)) return;
    this.#keys.add(key);
    const count = this.#counts.get(definition.storagePath) ?? { ...kindIn(definition), ...NONE };
    this.#counts.set(definition.storagePath, { ...count, [fate]: count[fate] + 1 });
  }

  /** In the order of their names. */
  get all(): readonly KindCount[] {
    return [...this.#counts.values()].sort((a, b) => (kindText(a) < kindText(b) ? -1 : 1));
  }
}

const NONE = { forgotten: 0, returned: 0, changed: 0 } as const;
