import type { FrozenPiece } from './image.ts';
import { copyWords } from './key-tree-nodes.ts';

/** Memory is preserved in lines of the size of a key's record. */
const LINE_WORDS = 16;
/** An entry of the undo log is the position of a line, and its words. */
const ENTRY_WORDS = 1 + LINE_WORDS;
const PAGE_WORDS = 64 * ENTRY_WORDS;

/** A chunk of an arena as it was at one moment. The arena calls `preserve` before it overwrites any of it. */
export class FrozenChunk implements FrozenPiece {
  readonly #words: Uint32Array;
  /** One bit for each line that is in the undo log, or undefined after `release`. */
  #preserved: Uint8Array | undefined;
  #pages: Uint32Array[] = [];
  /** The used words of the last page. */
  #used = PAGE_WORDS;

  constructor(words: Uint32Array) {
    this.#words = words;
    this.#preserved = new Uint8Array(Math.ceil(words.length / LINE_WORDS / 8));
  }

  get byteLength(): number {
    return this.#words.byteLength;
  }

  get undoBytes(): number {
    return this.#pages.length * PAGE_WORDS * 4;
  }

  /** Records the present contents of `count` words, except those that it has recorded already. */
  preserve(at: number, count: number): void {
    const preserved = this.#preserved;
    if (preserved === undefined) return;
    for (let line = Math.floor(at / LINE_WORDS); line * LINE_WORDS < at + count; line++) {
      const bits = preserved[line >>> 3] as number;
      if ((bits & (1 << (line & 7))) !== 0) continue;
      preserved[line >>> 3] = bits | (1 << (line & 7));
      this.#log(line * LINE_WORDS);
    }
  }

  copyTo(target: Uint8Array): void {
    const words = new Uint32Array(target.buffer, target.byteOffset, this.#words.length);
    words.set(this.#words);
    for (const page of this.#pages) {
      const end = page === this.#pages.at(-1) ? this.#used : PAGE_WORDS;
      for (let entry = 0; entry < end; entry += ENTRY_WORDS) {
        const at = page[entry] as number;
        copyWords(page, entry + 1, words, at, Math.min(LINE_WORDS, words.length - at));
      }
    }
  }

  release(): void {
    this.#preserved = undefined;
    this.#pages = [];
  }

  #log(at: number): void {
    if (this.#used === PAGE_WORDS) {
      this.#pages.push(new Uint32Array(PAGE_WORDS));
      this.#used = 0;
    }
    const page = this.#pages.at(-1) as Uint32Array;
    page[this.#used] = at;
    copyWords(this.#words, at, page, this.#used + 1, Math.min(LINE_WORDS, this.#words.length - at));
    this.#used += ENTRY_WORDS;
  }
}
