import type { Index, Term } from '../base/brand.ts';

/**
 * The applied entries that have left memory, but that the driver can still read from disk. Only their terms are known
 * here. They are those in (after, last].
 */
export class StoredLog {
  #after: Index;
  #last: Index;
  /** Runs of equal terms in ascending order. The first includes `after`, and each ends where the next starts. */
  #runs: { readonly from: number; readonly term: Term }[];

  /** Creates an empty one that ends at the given entry. */
  constructor(index: Index, term: Term) {
    this.#after = this.#last = index;
    this.#runs = [{ from: index, term }];
  }

  get after(): Index {
    return this.#after;
  }

  /** Returns the term of an index in [after, last], and undefined for any other. */
  termOf(index: Index): Term | undefined {
    if (index < this.#after || index > this.#last) return undefined;
    return this.#runs.findLast(({ from }) => from <= index)?.term;
  }

  /** Adds the entries up to `last`, which all have this term. */
  extend(last: Index, term: Term): void {
    if (this.#runs.at(-1)?.term !== term) this.#runs.push({ from: this.#last + 1, term });
    this.#last = last;
  }

  /** Discards the entries up to and including `index`. */
  release(index: Index): void {
    this.#after = Math.max(this.#after, Math.min(index, this.#last)) as Index;
    this.#runs = this.#runs.slice(this.#runs.findLastIndex(({ from }) => from <= this.#after));
  }
}
