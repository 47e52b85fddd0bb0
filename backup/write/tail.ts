import type { Entry } from '../../raft/types.ts';
import type { EntryWrites } from '../../storage/machine/machine.ts';
import { isJump } from '../clock.ts';
import { commandBytes, entryEnd, readMark, writeCommand, writesBytes, writeWrites } from '../format/entries.ts';
import type { Mark } from '../format/records.ts';
import type { ArchiverLimits } from '../limits.ts';

type TailLimits = Pick<ArchiverLimits, 'tailBytes' | 'blockBytes' | 'entryBytes'>;

/** Consecutive entries in the encoding of a segment's chunk. */
interface Block {
  readonly bytes: Buffer;
  /** Whether the time of its first entry is not a continuation of the previous one. */
  readonly followsJump: boolean;
  /** The monotonic clock less the wall clock, at its first entry. */
  readonly offsetMs: number;
  usedBytes: number;
  last: Mark;
  /** The offset of the entry before the one that was last looked for. The archiver asks for both at every tick. */
  cursor: number;
}

/**
 * The newest applied entries of a member. Every member keeps them until they are archived, so that a new leader can
 * continue where the old one stopped. It is a copy, so the archive never holds back the compaction of the Raft log.
 */
export class Tail {
  readonly #limits: TailLimits;
  #blocks: Block[] = [];
  #start: Mark;
  #sizeBytes = 0;

  constructor(start: Mark, limits: TailLimits) {
    this.#start = start;
    this.#limits = limits;
  }

  /** The state before the oldest retained entry. */
  get start(): Mark {
    return this.#start;
  }

  get last(): Mark {
    return this.#blocks.at(-1)?.last ?? this.#start;
  }

  /** The allocated memory. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Copies the entry that follows `last`. If the tail is full, its oldest entries are dropped. */
  append(entry: Entry, writes: EntryWrites, mark: Mark, nowMs: number): void {
    const asWritesBytes = writesBytes(writes);
    const isCommand = asWritesBytes > this.#limits.entryBytes;
    const neededBytes = isCommand ? commandBytes(entry) : asWritesBytes;
    let block = this.#blocks.at(-1);
    const followsJump = isJump(this.last.timeMs, mark.timeMs);
    if (block === undefined || followsJump || block.usedBytes + neededBytes > block.bytes.length) {
      const bytes = Buffer.allocUnsafeSlow(Math.max(neededBytes, this.#limits.blockBytes));
      while (this.#blocks.length > 0 && this.#sizeBytes + bytes.length > this.#limits.tailBytes) this.#dropOldest();
      block = { bytes, followsJump, offsetMs: nowMs - mark.timeMs, usedBytes: 0, last: mark, cursor: 0 };
      this.#blocks.push(block);
      this.#sizeBytes += bytes.length;
    }
    if (isCommand) writeCommand(block.bytes, block.usedBytes, entry, mark);
    else writeWrites(block.bytes, block.usedBytes, writes, mark);
    block.usedBytes += neededBytes;
    block.last = mark;
  }

  /** Returns an independent tail with the same entries. Only the last block still changes, so the others are shared. */
  clone(): Tail {
    const copy = new Tail(this.#start, this.#limits);
    const last = this.#blocks.at(-1);
    copy.#blocks = this.#blocks.map((block) => ({
      ...block,
      bytes: block === last ? Buffer.from(block.bytes) : block.bytes,
    }));
    copy.#sizeBytes = this.#sizeBytes;
    return copy;
  }

  /** Drops everything, because a snapshot replaced the member's state. */
  reset(start: Mark): void {
    this.#blocks = [];
    this.#sizeBytes = 0;
    this.#start = start;
  }

  /** Frees the full blocks that have no entry after `index`. */
  release(index: number): void {
    while (this.#blocks.length > 1 && (this.#blocks[0]?.last.index ?? 0) <= index) this.#dropOldest();
  }

  /** Returns the mark at `index`, or undefined if it is outside the tail. */
  markAt(index: number): Mark | undefined {
    if (index === this.last.index) return this.last;
    if (index <= this.#start.index) return index === this.#start.index ? this.#start : undefined;
    const block = this.#blocks.find(({ last }) => last.index >= index);
    return block && readMark(block.bytes, offsetOf(block, index));
  }

  /** Returns when the entry at `index` was applied, by the monotonic clock; undefined if it is outside the tail. */
  appliedAtMs(index: number): number | undefined {
    const mark = this.markAt(index);
    const block = this.#blocks.find(({ last }) => last.index >= index);
    return mark && block && mark.timeMs + block.offsetMs;
  }

  /**
   * Returns about `maxBytes` of the entries after `index`, which must be in the tail, and the mark after the last. They
   * end before a jump of the clock, so that the names of the segments show it.
   */
  after(index: number, maxBytes: number): { readonly chunks: readonly Buffer[]; readonly last: Mark } {
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    for (const [i, block] of this.#blocks.entries()) {
      if (block.last.index <= index) continue;
      const chunk = block.bytes.subarray(offsetOf(block, index + 1), block.usedBytes);
      chunks.push(chunk);
      sizeBytes += chunk.length;
      if (sizeBytes >= maxBytes || this.#blocks[i + 1]?.followsJump === true) return { chunks, last: block.last };
    }
    return { chunks, last: this.last };
  }

  #dropOldest(): void {
    const block = this.#blocks.shift();
    if (block === undefined) return;
    this.#start = block.last;
    this.#sizeBytes -= block.bytes.length;
  }
}

/** Returns the offset of the block's first entry at or after `index`. */
function offsetOf(block: Block, index: number): number {
  const { bytes, cursor } = block;
  let at = readMark(bytes, cursor).index <= index ? cursor : 0;
  for (let skipped = readMark(bytes, at).index; skipped < index; skipped++) {
    block.cursor = at;
    at = entryEnd(bytes, at);
  }
  return at;
}
