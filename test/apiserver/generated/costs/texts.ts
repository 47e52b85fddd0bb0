import type { Prng } from '../../../../base/prng.ts';

/** Matches the start of each text, which has the number of its group. */
export const MARKER = /zq\d+/;
/** Large enough for V8's space of large objects, and small enough for an annotation. */
const PADDING_BYTES = 200_000;

/** Distinct texts that are valid as names, but for their length. */
export class Texts {
  readonly #group: number;
  readonly #random: Prng;

  constructor(group: number, random: Prng) {
    this.#group = group;
    this.#random = random;
  }

  /** V8 represents a part of a string from 13 characters on as a pointer into the whole. */
  short(): string {
    return `zq${this.#group}x${this.#random.uint32().toString(36)}`.padEnd(16, 'x');
  }

  long(bytes = PADDING_BYTES): string {
    return ''.padEnd(bytes, this.short());
  }

  /** Replaces each `$` with a short text, or one of them with a long text of `bytes`. */
  fill(template: string, bytes = 0): string {
    const [head = '', ...rest] = template.split('$');
    const padded = bytes > 0 ? this.#random.between(0, Math.max(0, rest.length - 1)) : -1;
    return head + rest.map((part, i) => (i === padded ? this.long(bytes) : this.short()) + part).join('');
  }

  /** Returns a length of padding. Some are below the limits that reject the usual one. */
  padding(): number {
    return this.#random.pick([PADDING_BYTES, PADDING_BYTES, PADDING_BYTES, 30_000]);
  }
}
