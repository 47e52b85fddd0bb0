/** Maximum number of distinct violations kept per run. Further ones are only counted. */
const MAX_DIFFERENT = 100;

/** A violation, and when it was noticed first, in milliseconds of virtual time. */
export interface Violation {
  readonly text: string;
  readonly atMs: number;
}

/**
 * Violations that the simulated world noticed itself. A member that fails to start every few milliseconds is one
 * violation with a count, not thousands.
 */
export class Violations {
  readonly #nowMs: () => number;
  readonly #onNew: (text: string) => void;
  readonly #known = new Map<string, { readonly atMs: number; count: number }>();
  #more = 0;

  constructor(nowMs: () => number, onNew: (text: string) => void) {
    this.#nowMs = nowMs;
    this.#onNew = onNew;
  }

  push(text: string): void {
    const known = this.#known.get(text);
    if (known !== undefined) known.count++;
    else if (this.#known.size < MAX_DIFFERENT) {
      this.#known.set(text, { atMs: this.#nowMs(), count: 1 });
      this.#onNew(text);
    } else this.#more++;
  }

  get isEmpty(): boolean {
    return this.#known.size === 0;
  }

  get all(): readonly Violation[] {
    const listed = [...this.#known].map(([text, { atMs, count }]) => ({
      text: count === 1 ? text : `${text} (${count} times)`,
      atMs,
    }));
    return this.#more === 0
      ? listed
      : [...listed, { text: `and ${this.#more} more, of other kinds`, atMs: this.#nowMs() }];
  }
}
