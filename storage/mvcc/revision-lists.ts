import { Arena, type Block, NO_BLOCK, sizeFor } from './arena.ts';
import { copyWords } from './key-tree-nodes.ts';

/** Revisions of one key, ascending. */
export type RevisionList = Block;
/** The empty list. */
export const NO_REVISIONS: RevisionList = NO_BLOCK;

/** A revision is two 64-bit numbers: main, then sub * 2, plus 1 for a tombstone. */
const UNIT_BYTES = 16;
/** Word offsets in the list header: block size in units, revisions dropped from the front, and length. */
const UNITS = 0;
const GONE = 1;
const LENGTH = 2;
const HEAD_UNITS = 1;

/** The older revisions of each key. Modifying a list may move it and invalidate the previous handle. */
export class RevisionLists {
  readonly arena = new Arena(UNIT_BYTES);

  /** Moves a list if it is in a retired chunk, and returns its handle. */
  repacked(list: RevisionList): RevisionList {
    return this.arena.isRetired(list) ? this.arena.moved(list, this.arena.word(list, UNITS)) : list;
  }

  length(list: RevisionList): number {
    return list === NO_REVISIONS ? 0 : this.arena.word(list, LENGTH);
  }

  main(list: RevisionList, index: number): number {
    return this.arena.floats(list)[this.#placeOf(list, index)] as number;
  }

  sub(list: RevisionList, index: number): number {
    return Math.floor(this.#detail(list, index) / 2);
  }

  isTombstone(list: RevisionList, index: number): boolean {
    return this.#detail(list, index) % 2 === 1;
  }

  /** Returns the index of the last revision at or below `main`, or -1. */
  lastAt(list: RevisionList, main: number): number {
    let low = 0;
    let high = this.length(list);
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.main(list, middle) <= main) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** Appends a revision and returns the list's new handle. */
  appended(list: RevisionList, main: number, sub: number, tombstone: boolean): RevisionList {
    const longer = list === NO_REVISIONS ? this.#make(1) : this.#withSpareCapacity(list);
    const length = this.length(longer);
    this.arena.setWord(longer, LENGTH, length + 1);
    const place = this.#placeOf(longer, length);
    const floats = this.arena.floats(longer);
    floats[place] = main;
    floats[place + 1] = sub * 2 + (tombstone ? 1 : 0);
    return longer;
  }

  /** Removes the first `count` revisions and returns the list's new handle. */
  withoutFirst(list: RevisionList, count: number): RevisionList {
    if (count === 0) return list;
    const words = this.arena.words(list);
    const head = this.arena.wordAt(list);
    const left = (words[head + LENGTH] as number) - count;
    if (left === 0) {
      this.drop(list);
      return NO_REVISIONS;
    }
    this.arena.willChange(list, LENGTH + 1);
    words[head + GONE] = (words[head + GONE] as number) + count;
    words[head + LENGTH] = left;
    return left * 4 < (words[head + UNITS] as number) ? this.#moved(list, left) : list;
  }

  /** Frees a list. */
  drop(list: RevisionList): void {
    if (list === NO_REVISIONS) return;
    this.arena.give(list, this.arena.word(list, UNITS));
  }

  #detail(list: RevisionList, index: number): number {
    return this.arena.floats(list)[this.#placeOf(list, index) + 1] as number;
  }

  /** Returns the float index of a revision's first number. */
  #placeOf(list: RevisionList, index: number): number {
    const head = this.arena.wordAt(list);
    return head / 2 + 2 * (HEAD_UNITS + (this.arena.words(list)[head + GONE] as number) + index);
  }

  /** Allocates an empty list with capacity for `length` revisions. */
  #make(length: number): RevisionList {
    const units = sizeFor(HEAD_UNITS + length);
    const list = this.arena.take(units);
    const words = this.arena.words(list);
    const head = this.arena.wordAt(list);
    words[head + UNITS] = units;
    words[head + GONE] = 0;
    words[head + LENGTH] = 0;
    return list;
  }

  #withSpareCapacity(list: RevisionList): RevisionList {
    const words = this.arena.words(list);
    const head = this.arena.wordAt(list);
    const length = words[head + LENGTH] as number;
    const taken = HEAD_UNITS + (words[head + GONE] as number) + length;
    return taken < (words[head + UNITS] as number) ? list : this.#moved(list, 2 * length + 1);
  }

  /** Moves a list to a new block with the given capacity. */
  #moved(list: RevisionList, capacity: number): RevisionList {
    const length = this.length(list);
    const place = this.#placeOf(list, 0);
    const moved = this.#make(capacity);
    this.arena.setWord(moved, LENGTH, length);
    copyWords(this.arena.words(list), 2 * place, this.arena.words(moved), 2 * this.#placeOf(moved, 0), 4 * length);
    this.drop(list);
    return moved;
  }
}
