import type { Index, Term } from '../base/brand.ts';
import { EntryMemory } from './entry-memory.ts';
import type { Entry } from './types.ts';

/** Initial capacity for settled entries. It doubles when full. */
const FIRST_CAPACITY = 256;
/** Fields per settled entry: term, whether it is a membership change, and the address and length of its data. */
const NUMBERS = 4;
const TERM = 0;
const IS_CONF = 1;
const ADDRESS = 2;
const LENGTH = 3;
/** Minimum number of entries to settle at once. */
const MIN_SETTLE_BATCH = 64;

/**
 * A list of entries, addressed by position. A prefix of the list is *settled*: applied, and retained only for lagging
 * followers. Settled entries are rarely read, so they are stored in columns; an object and a view per entry would be
 * copied and marked by every garbage collection. Reading a settled entry creates a new object.
 */
export class EntryList {
  #numbers: Float64Array;
  readonly #memory = new EntryMemory();
  #settled: number;
  #recent: Entry[];
  /** The log index of position 0. */
  #firstIndex: number;

  constructor(firstIndex: Index) {
    this.#numbers = new Float64Array(NUMBERS * FIRST_CAPACITY);
    this.#settled = 0;
    this.#recent = [];
    this.#firstIndex = firstIndex;
  }

  get length(): number {
    return this.#settled + this.#recent.length;
  }

  push(entry: Entry): void {
    this.#recent.push(entry);
  }

  /** Returns the term at `position`, or undefined if it is out of range. */
  termAt(position: number): Term | undefined {
    if (position >= this.#settled) return this.#recent[position - this.#settled]?.term;
    return position < 0 ? undefined : (this.#numbers[NUMBERS * position + TERM] as Term);
  }

  isConfAt(position: number): boolean {
    if (position >= this.#settled) return this.#recent[position - this.#settled]?.type === 'conf';
    return this.#numbers[NUMBERS * position + IS_CONF] === 1;
  }

  /** Returns the entries in [start, end). */
  slice(start: number, end: number): readonly Entry[] {
    const settled = this.#settled;
    if (start >= settled) return this.#recent.slice(start - settled, end - settled);
    const entries: Entry[] = [];
    for (let position = start; position < Math.min(end, settled); position++) entries.push(this.#settledAt(position));
    for (let position = settled; position < end; position++) entries.push(this.#recent[position - settled] as Entry);
    return entries;
  }

  /** Discards all entries after the first `length`. Settled entries must not be discarded. */
  truncate(length: number): void {
    this.#recent.length = length - this.#settled;
  }

  /** Discards the first `count` entries. */
  dropFirst(count: number): void {
    const settled = Math.min(count, this.#settled);
    this.#numbers.copyWithin(0, NUMBERS * settled, NUMBERS * this.#settled);
    this.#settled -= settled;
    this.#memory.releaseBefore(this.#settled > 0 ? this.#numbers[ADDRESS] : undefined);
    if (count > settled) this.#recent = this.#recent.slice(count - settled);
    this.#firstIndex += count;
  }

  /** Settles the first `count` entries, once enough are unsettled to form a batch. */
  settle(count: number): void {
    const settled = this.#settled;
    if (count - settled < MIN_SETTLE_BATCH) return;
    while (NUMBERS * count > this.#numbers.length) this.#grow();
    for (let position = settled; position < count; position++) {
      const { term, type, data } = this.#recent[position - settled] as Entry;
      const at = NUMBERS * position;
      this.#numbers[at + TERM] = term;
      this.#numbers[at + IS_CONF] = type === 'conf' ? 1 : 0;
      this.#numbers[at + ADDRESS] = this.#memory.add(data);
      this.#numbers[at + LENGTH] = data.length;
    }
    this.#settled = count;
    this.#recent = this.#recent.slice(count - settled);
  }

  #settledAt(position: number): Entry {
    const at = NUMBERS * position;
    const numbers = this.#numbers;
    return {
      index: (this.#firstIndex + position) as Index,
      term: numbers[at + TERM] as Term,
      type: numbers[at + IS_CONF] === 1 ? 'conf' : 'normal',
      data: this.#memory.read(numbers[at + ADDRESS] as number, numbers[at + LENGTH] as number),
    };
  }

  #grow(): void {
    const numbers = new Float64Array(2 * this.#numbers.length);
    numbers.set(this.#numbers);
    this.#numbers = numbers;
  }
}
