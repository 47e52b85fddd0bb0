import { ownText } from '../../base/own-text.ts';
import { STATIC_TABLE } from './header-field.ts';
import { HTTP2_LIMITS } from './limits.ts';

/** The size that a table entry has besides its name and value (RFC 7541 §4.1). */
const OVERHEAD_BYTES = 32;
const STATIC_ENTRIES = STATIC_TABLE.length;
const FIRST_BYTES = 1_024;
const LOOP_BYTES = 32;

/** The block being encoded. All connections share one buffer, because a block is encoded and copied synchronously. */
let out = Buffer.allocUnsafe(FIRST_BYTES);
let end = 0;

/** Indexes of the static table by name and value, and the first of each name. */
const STATIC_FIELDS = new Map<string, Map<string, number>>();
const STATIC_NAMES = new Map<string, number>();
for (const [i, { name, value }] of STATIC_TABLE.entries()) {
  let values = STATIC_FIELDS.get(name);
  if (values === undefined) STATIC_FIELDS.set(name, (values = new Map()));
  if (value !== '') values.set(value, i + 1);
  if (!STATIC_NAMES.has(name)) STATIC_NAMES.set(name, i + 1);
}

/** Fields that are repeatedly sent together. Create a set once: encoders cache it by identity. */
export type FieldSet = readonly (readonly [name: string, value: string])[];

interface Entry {
  readonly name: string;
  readonly value: string;
  /** The number of entries inserted before it. */
  readonly number: number;
}

/**
 * The encoding half of HPACK for one connection (RFC 7541), without Huffman codes. The caller indicates whether each
 * field will recur; a recurring field takes one byte from its second use on. Blocks must be sent in the order in which
 * they were encoded.
 */
export class HpackEncoder {
  /** The entries in the peer's table, by value. Fields with different names rarely share a value. */
  readonly #kept = new Map<string, Entry>();
  /** The same entries, oldest first. */
  #entries: Entry[] = [];
  #inserted = 0;
  /**
   * Cached encodings of sets: the insertion count at the time, followed by the bytes, which stay valid until the next
   * insertion.
   */
  readonly #sets = new Map<FieldSet, readonly number[]>();
  #sizeBytes = 0;
  #tableBytes: number = HTTP2_LIMITS.headerTableBytes;
  #announces = false;

  /** Applies the peer's SETTINGS_HEADER_TABLE_SIZE, which takes effect once it is acknowledged. */
  resize(sizeBytes: number): void {
    const tableBytes = Math.min(sizeBytes, HTTP2_LIMITS.headerTableBytes);
    if (tableBytes === this.#tableBytes) return;
    this.#tableBytes = tableBytes;
    this.#announces = true;
    this.#sets.clear();
    this.#evictDownTo(0);
  }

  /** Starts a block. */
  begin(): void {
    end = 0;
    if (!this.#announces) return;
    // Resize to zero, so that the peer empties its table as we did, and then to the new size (RFC 7541 §4.2).
    this.#announces = false;
    this.#reserve(8);
    out[end++] = 0x20;
    if (this.#tableBytes > 0) this.#integer(0x20, 0x1f, this.#tableBytes);
  }

  /** Encodes a field that will recur. The name must be lowercase; name and value are latin1. */
  keep(name: string, value: string): void {
    const known = STATIC_FIELDS.get(name)?.get(value) ?? this.#indexOf(name, value);
    if (known !== undefined) {
      this.#reserve(8);
      this.#integer(0x80, 0x7f, known);
      return;
    }
    const sizeBytes = name.length + value.length + OVERHEAD_BYTES;
    // Do not index a field that would evict most of the others.
    if (sizeBytes > this.#tableBytes / 2 || this.#kept.has(value)) {
      this.once(name, value);
      return;
    }
    this.#literal(0x40, 0x3f, name, value);
    this.#evictDownTo(this.#tableBytes - sizeBytes);
    const entry = { name, value: ownText(value), number: this.#inserted++ };
    this.#entries.push(entry);
    this.#kept.set(entry.value, entry);
    this.#sizeBytes += sizeBytes;
  }

  /** Calls `keep` for all fields of a set. */
  keepAll(set: FieldSet): void {
    const known = this.#sets.get(set);
    if (known !== undefined && known[0] === this.#inserted) {
      this.#reserve(known.length);
      for (let i = 1; i < known.length; i++) out[end++] = known[i] as number;
      return;
    }
    const inserted = this.#inserted;
    const start = end;
    for (const [name, value] of set) this.keep(name, value);
    // After an insertion, the next encoding is shorter, so this one is not cached.
    if (inserted === this.#inserted) this.#sets.set(set, [inserted, ...out.subarray(start, end)]);
  }

  /** Encodes a field that is unlikely to recur. */
  once(name: string, value: string): void {
    const known = STATIC_FIELDS.get(name)?.get(value);
    if (known === undefined) {
      this.#literal(0, 0x0f, name, value);
      return;
    }
    this.#reserve(8);
    this.#integer(0x80, 0x7f, known);
  }

  /** The size of the block so far. */
  get sizeBytes(): number {
    return end;
  }

  /** The encoded block. The next block reuses its memory. */
  get block(): Buffer {
    return out.subarray(0, end);
  }

  /** Copies the block; returns its end offset. Most blocks are a few bytes, for which a loop is quicker than `set`. */
  copyTo(target: Uint8Array, at: number): number {
    const size = end;
    if (size > LOOP_BYTES) target.set(this.block, at);
    else for (let i = 0; i < size; i++) target[at + i] = out[i] as number;
    return at + size;
  }

  #indexOf(name: string, value: string): number | undefined {
    const entry = this.#kept.get(value);
    return entry?.name === name ? STATIC_ENTRIES + this.#inserted - entry.number : undefined;
  }

  #evictDownTo(sizeBytes: number): void {
    while (this.#sizeBytes > Math.max(0, sizeBytes)) {
      const { name, value } = this.#entries.shift() as Entry;
      this.#sizeBytes -= name.length + value.length + OVERHEAD_BYTES;
      this.#kept.delete(value);
    }
  }

  #literal(pattern: number, mask: number, name: string, value: string): void {
    this.#reserve(name.length + value.length + 24);
    const index = STATIC_NAMES.get(name);
    this.#integer(pattern, mask, index ?? 0);
    if (index === undefined) this.#string(name);
    this.#string(value);
  }

  #string(text: string): void {
    this.#integer(0, 0x7f, text.length);
    end += out.write(text, end, 'latin1');
  }

  #integer(pattern: number, mask: number, value: number): void {
    if (value < mask) {
      out[end++] = pattern | value;
      return;
    }
    out[end++] = pattern | mask;
    let rest = value - mask;
    for (; rest >= 0x80; rest >>>= 7) out[end++] = 0x80 | (rest & 0x7f);
    out[end++] = rest;
  }

  #reserve(sizeBytes: number): void {
    if (end + sizeBytes <= out.length) return;
    const larger = Buffer.allocUnsafe(Math.max(2 * out.length, end + sizeBytes));
    out.copy(larger, 0, 0, end);
    out = larger;
  }
}
