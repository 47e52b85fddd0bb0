import { assert } from '../../base/assert.ts';
import { FrozenChunk } from './frozen-chunk.ts';
import type { FrozenPiece, Image, Imaged } from './image.ts';
import { copyWords } from './key-tree-nodes.ts';
import { MVCC_LIMITS as LIMITS } from './limits.ts';

/** The handle of an arena block: its chunk number and its first unit in that chunk. */
export type Block = number;
export const NO_BLOCK: Block = 0;

const UNIT_BITS = 16;
const MAX_CHUNK_UNITS = 1 << UNIT_BITS;
const UNIT_MASK = MAX_CHUNK_UNITS - 1;
/** Block sizes up to this many units are exact. Larger ones are rounded up to a power of two. */
const EXACT_SIZES = 64;

/** The state of an arena, excluding its memory. */
export interface ArenaNumbers {
  readonly next: Block;
  readonly end: Block;
  /** The head of the free list for each size. */
  readonly free: readonly (readonly [number, Block])[];
  readonly gone: readonly number[];
}

/**
 * Allocates many small blocks from a few large chunks. The garbage collector neither scans nor moves the chunks, so its
 * cost does not grow with the number of blocks. A block never moves. A freed block is reused for the next allocation of
 * the same size. The contents of a new block are undefined. A caller that overwrites defined contents through a view
 * must call `willChange` first.
 */
export class Arena implements Imaged<ArenaNumbers> {
  readonly #unitWords: number;
  /** Three typed views of each chunk. */
  readonly #words: Uint32Array[] = [];
  readonly #floats: Float64Array[] = [];
  readonly #bytes: Uint8Array[] = [];
  /** The head of the free list for each size. The first word of a free block points to the next. */
  readonly #free = new Map<number, Block>();
  /** The numbers of released chunks, available for reuse. */
  readonly #gone: number[] = [];
  /** The chunks of the last `freeze`, by number. */
  #frozen: (FrozenChunk | undefined)[] = [];
  /** The numbers of the chunks that are being emptied. */
  #retired = new Set<number>();
  #units = 0;
  /** The units of the blocks in the free lists, and the unused ones of retired chunks. */
  #freeUnits = 0;
  /** The unallocated remainder of the newest shared chunk. */
  #next: Block = NO_BLOCK;
  #end: Block = NO_BLOCK;

  /** Blocks are sized and aligned in multiples of `unitBytes`, which must be a multiple of eight. */
  constructor(unitBytes: number) {
    assert(unitBytes % 8 === 0, 'the unit size must be a multiple of 8 bytes');
    this.#unitWords = unitBytes / 4;
  }

  /** Returns the chunk that contains `block`, which starts at `wordAt`. The view is valid for the life of the block. */
  words(block: Block): Uint32Array {
    return this.#words[block >>> UNIT_BITS] as Uint32Array;
  }

  wordAt(block: Block): number {
    return (block & UNIT_MASK) * this.#unitWords;
  }

  /** Returns the block's 32-bit word at `index`. */
  word(block: Block, index: number): number {
    return (this.#words[block >>> UNIT_BITS] as Uint32Array)[(block & UNIT_MASK) * this.#unitWords + index] as number;
  }

  setWord(block: Block, index: number, value: number): void {
    this.willChange(block, index + 1);
    (this.#words[block >>> UNIT_BITS] as Uint32Array)[(block & UNIT_MASK) * this.#unitWords + index] = value;
  }

  /** Preserves the first `words` of a block for a frozen image. */
  willChange(block: Block, words: number): void {
    const chunk = block >>> UNIT_BITS;
    if (chunk < this.#frozen.length) this.#frozen[chunk]?.preserve(this.wordAt(block), words);
  }

  /** Returns the block's 64-bit float at `index`. */
  float(block: Block, index: number): number {
    const start = ((block & UNIT_MASK) * this.#unitWords) / 2;
    return (this.#floats[block >>> UNIT_BITS] as Float64Array)[start + index] as number;
  }

  /** Like `words`, but the block starts at `wordAt / 2`. */
  floats(block: Block): Float64Array {
    return this.#floats[block >>> UNIT_BITS] as Float64Array;
  }

  /** Like `words`, but the block starts at `wordAt * 4`. */
  bytes(block: Block): Uint8Array {
    return this.#bytes[block >>> UNIT_BITS] as Uint8Array;
  }

  /** An exclusive upper bound on block handles. */
  get limit(): number {
    return this.#words.length * MAX_CHUNK_UNITS;
  }

  /** The bytes of the freed blocks, which the arena keeps. */
  get spareBytes(): number {
    return this.#freeUnits * this.#unitWords * 4;
  }

  /** The bytes of the blocks in use. */
  get usedBytes(): number {
    return (this.#units - this.#freeUnits - (this.#end - this.#next)) * this.#unitWords * 4;
  }

  /** Allocates a block of `sizeFor(units)` units. */
  take(units: number): Block {
    const size = sizeFor(units);
    const freed = this.#free.get(size);
    if (freed !== undefined && freed !== NO_BLOCK) {
      this.willChange(freed, 1);
      this.#free.set(size, this.word(freed, 0));
      this.#freeUnits -= size;
      return freed;
    }
    // The first unit of the first chunk is NO_BLOCK, so a block that needs a whole chunk must not get that one.
    if (this.#words.length === 0) this.#grow(1);
    if (size > MAX_CHUNK_UNITS) return this.#add(size) * MAX_CHUNK_UNITS;
    while (this.#next + size > this.#end) this.#grow(size);
    const block = this.#next;
    this.#next += size;
    return block;
  }

  /** Frees a block. `units` must match the value passed to `take`. */
  give(block: Block, units: number): void {
    const size = sizeFor(units);
    if (size > MAX_CHUNK_UNITS) {
      this.#drop(block >>> UNIT_BITS);
      return;
    }
    this.#freeUnits += size;
    if (this.isRetired(block)) return;
    this.willChange(block, size * this.#unitWords);
    this.setWord(block, 0, this.#free.get(size) ?? NO_BLOCK);
    this.#free.set(size, block);
  }

  /** Stops allocating from the present chunks, except those of one block. The caller then moves every block out of them. */
  retire(): void {
    for (const [number, { length }] of this.#words.entries())
      if (length > 0 && length <= MAX_CHUNK_UNITS * this.#unitWords) this.#retired.add(number);
    this.#free.clear();
    this.#freeUnits += this.#end - this.#next;
    this.#next = this.#end = NO_BLOCK;
  }

  isRetired(block: Block): boolean {
    return this.#retired.size > 0 && block !== NO_BLOCK && this.#retired.has(block >>> UNIT_BITS);
  }

  /** Moves a block out of a retired chunk, and returns its new handle. */
  moved(block: Block, units: number): Block {
    const to = this.take(units);
    copyWords(this.words(block), this.wordAt(block), this.words(to), this.wordAt(to), units * this.#unitWords);
    this.give(block, units);
    return to;
  }

  /** Releases the retired chunks, in which no block may be left. */
  dropRetired(): void {
    for (const number of this.#retired) {
      const units = (this.#words[number] as Uint32Array).length / this.#unitWords;
      this.#freeUnits -= number === 0 ? units - 1 : units; // NO_BLOCK counts as used
      this.#drop(number);
    }
    this.#retired = new Set();
    assert(this.#freeUnits >= 0, 'every block has left the retired chunks');
  }

  freeze(): Image<ArenaNumbers, FrozenPiece> {
    assert(this.#retired.size === 0, 'an image has no retired chunks');
    const numbers = { next: this.#next, end: this.#end, free: [...this.#free], gone: [...this.#gone] };
    const pieces = this.#words.map((words) => new FrozenChunk(words));
    this.#frozen = [...pieces];
    return { numbers, pieces };
  }

  restore({ numbers, pieces }: Image<ArenaNumbers>): boolean {
    for (const piece of pieces) {
      if (piece.length % (4 * this.#unitWords) !== 0) return false;
      this.#addMemory(piece.buffer, piece.byteOffset, piece.length);
    }
    for (const [size, block] of numbers.free) this.#free.set(size, block);
    this.#gone.push(...numbers.gone);
    this.#next = numbers.next;
    this.#end = numbers.end;
    return this.#end <= this.limit && this.#next <= this.#end && this.#countFree();
  }

  /** Counts the restored free lists. Returns false if one leaves the arena or has a cycle. */
  #countFree(): boolean {
    for (const [size, first] of this.#free) {
      for (let block = first; block !== NO_BLOCK; block = this.word(block, 0)) {
        this.#freeUnits += size;
        if (!(size > 0 && block < this.limit && this.#freeUnits <= this.#units)) return false;
      }
    }
    return true;
  }

  #grow(size: number): void {
    while (this.#next < this.#end) {
      const rest = sizeWithin(this.#end - this.#next);
      this.give(this.#next, rest);
      this.#next += rest;
    }
    const least = Math.ceil(LIMITS.minChunkBytes / (4 * this.#unitWords));
    const units = Math.min(MAX_CHUNK_UNITS, Math.max(least, size, this.#units >>> 3));
    this.#next = this.#add(units) * MAX_CHUNK_UNITS;
    this.#end = this.#next + units;
    if (this.#next === NO_BLOCK) this.#next++;
  }

  /** Returns the number of the new chunk. */
  #add(units: number): number {
    const sizeBytes = units * this.#unitWords * 4;
    return this.#addMemory(new ArrayBuffer(sizeBytes), 0, sizeBytes);
  }

  #addMemory(memory: ArrayBufferLike, offset: number, sizeBytes: number): number {
    const number = this.#gone.pop() ?? this.#words.length;
    assert(number < MAX_CHUNK_UNITS, 'the arena has too many chunks');
    this.#words[number] = new Uint32Array(memory, offset, sizeBytes / 4);
    this.#floats[number] = new Float64Array(memory, offset, sizeBytes / 8);
    this.#bytes[number] = new Uint8Array(memory, offset, sizeBytes);
    this.#units += sizeBytes / (4 * this.#unitWords);
    return number;
  }

  #drop(number: number): void {
    this.#units -= (this.#words[number] as Uint32Array).length / this.#unitWords;
    this.#words[number] = new Uint32Array(0);
    this.#floats[number] = new Float64Array(0);
    this.#bytes[number] = new Uint8Array(0);
    if (number < this.#frozen.length) this.#frozen[number] = undefined;
    // A block that fills the first chunk would have the handle NO_BLOCK.
    if (number > 0) this.#gone.push(number);
  }
}

/** Returns the actual size of a block allocated with `units`. */
export function sizeFor(units: number): number {
  return units <= EXACT_SIZES ? units : 2 ** Math.ceil(Math.log2(units));
}

/** Returns the largest block size that is at most `units`. */
function sizeWithin(units: number): number {
  return units <= EXACT_SIZES ? units : 2 ** Math.floor(Math.log2(units));
}
