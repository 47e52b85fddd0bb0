import { assert } from '../base/assert.ts';

const CHUNK_BYTES = 256 * 1024;
/** Larger data is retained by reference, because a copy would cost more than it saves. */
const LARGE_BYTES = CHUNK_BYTES / 4;
/** Maximum number of free chunks kept for reuse. */
const MAX_SPARE_CHUNKS = 16;

interface Chunk {
  readonly bytes: Uint8Array;
  /** Whether a view of the chunk may outlive its entries. Such a chunk is never reused. */
  lent: boolean;
}

/**
 * Stores the data of settled entries in reusable chunks. Copying releases the original buffer, typically that of a
 * socket read, which the entry would otherwise retain until the log is compacted.
 */
export class EntryMemory {
  readonly #chunks: Chunk[] = [];
  /** The sequence number of #chunks[0], counted from the first chunk ever allocated. */
  #first = 0;
  /** Bytes used in the last chunk. */
  #used = 0;
  /** The unused remainder of the chunk that preceded large data. */
  #rest: Uint8Array | undefined;
  readonly #spare: Chunk[] = [];

  /** Stores `data`, copying it unless it is large, and returns its address for `read`. Addresses increase. */
  add(data: Uint8Array): number {
    const { length } = data;
    const last = this.#chunks.at(-1);
    if (length > LARGE_BYTES) {
      if (last !== undefined && this.#used < last.bytes.length) {
        last.lent = true;
        this.#rest = last.bytes.subarray(this.#used);
      }
      this.#chunks.push({ bytes: data, lent: true });
      this.#used = length;
      return this.#addressOfLast();
    }
    // The comparison is strict because an address at the end of a chunk would refer to the next chunk.
    const chunk = last !== undefined && this.#used + length < last.bytes.length ? last : this.#next(length);
    const address = this.#addressOfLast() + this.#used;
    chunk.bytes.set(data, this.#used);
    this.#used += length;
    return address;
  }

  read(address: number, length: number): Uint8Array {
    const chunk = this.#chunks[Math.floor(address / CHUNK_BYTES) - this.#first];
    assert(chunk !== undefined, 'read of a released chunk');
    chunk.lent = true;
    const offset = address % CHUNK_BYTES;
    return chunk.bytes.subarray(offset, offset + length);
  }

  /** Releases the chunks before `address`, or all chunks if it is undefined. */
  releaseBefore(address: number | undefined): void {
    const gone = address === undefined ? this.#chunks.length : Math.floor(address / CHUNK_BYTES) - this.#first;
    this.#first += gone;
    for (const chunk of this.#chunks.splice(0, gone)) {
      if (!chunk.lent && this.#spare.length < MAX_SPARE_CHUNKS) this.#spare.push(chunk);
    }
  }

  /** Adds a chunk with space for `length` bytes. */
  #next(length: number): Chunk {
    const rest = this.#rest;
    this.#rest = undefined;
    const chunk: Chunk =
      rest !== undefined && length < rest.length
        ? { bytes: rest, lent: true }
        : (this.#spare.pop() ?? { bytes: new Uint8Array(CHUNK_BYTES), lent: false });
    this.#chunks.push(chunk);
    this.#used = 0;
    return chunk;
  }

  #addressOfLast(): number {
    return (this.#first + this.#chunks.length - 1) * CHUNK_BYTES;
  }
}
