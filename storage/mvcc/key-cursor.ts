import { type Arena, type Block, NO_BLOCK } from './arena.ts';
import type { KeyId } from './key-records.ts';
import { COUNT, FIRST, NEXT } from './key-tree-nodes.ts';

/** Walks keys in order: `while (cursor.valid) { …; cursor.next(); }`. */
export class KeyCursor {
  readonly #nodes: Arena;
  #words: Uint32Array;
  #at: number;
  #index: number;

  /** Only KeyTree creates cursors. */
  constructor(nodes: Arena, leaf: Block, index: number) {
    this.#nodes = nodes;
    this.#words = nodes.words(leaf);
    this.#at = nodes.wordAt(leaf);
    this.#index = index;
    this.#settle();
  }

  get valid(): boolean {
    return this.#index < (this.#words[this.#at + COUNT] as number);
  }

  /** The current key. Defined only while `valid`. */
  get id(): KeyId {
    return this.#words[this.#at + FIRST + this.#index] as KeyId;
  }

  next(): void {
    this.#index++;
    this.#settle();
  }

  #settle(): void {
    while (this.#index >= (this.#words[this.#at + COUNT] as number)) {
      const next = this.#words[this.#at + NEXT] as Block;
      if (next === NO_BLOCK) return;
      this.#index -= this.#words[this.#at + COUNT] as number;
      this.#words = this.#nodes.words(next);
      this.#at = this.#nodes.wordAt(next);
    }
  }
}
