import { LEASE_LIMITS } from './limits.ts';

/** A queue that serves its cohorts in turn, so that no item waits for all items of a large cohort. */
export class Cohorts<T> {
  /** The cohort whose turn is next comes first. */
  readonly #cohorts = new Map<string, { readonly items: T[]; next: number }>();

  add(name: string, item: T): void {
    const cohort = this.#cohorts.get(name);
    if (cohort === undefined) this.#cohorts.set(name, { items: [item], next: 0 });
    else cohort.items.push(item);
  }

  /** Removes and returns up to `limit` items. It discards those that `isWanted` rejects. */
  take(limit: number, isWanted: (item: T) => boolean): T[] {
    const taken: T[] = [];
    for (const [name, cohort] of this.#cohorts) {
      if (taken.length === limit) break;
      const end = cohort.next + Math.min(LEASE_LIMITS.cohortTurn, limit - taken.length);
      taken.push(...cohort.items.slice(cohort.next, end).filter(isWanted));
      cohort.next = end;
      this.#cohorts.delete(name);
      if (end < cohort.items.length) this.#cohorts.set(name, cohort);
    }
    return taken;
  }
}
