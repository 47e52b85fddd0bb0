import type { Brand } from '../../base/brand.ts';
import { byteStringAt } from '../../base/bytes.ts';
import { Arena, type ArenaNumbers, type Block } from './arena.ts';
import type { FrozenPiece, Image, Imaged } from './image.ts';
import { NO_REVISIONS, type RevisionList } from './revision-lists.ts';
import type { Places } from './slabs.ts';

/** The id of a key in the store. It may be reused after the key is forgotten. */
export type KeyId = Brand<number, 'KeyId'>;
export const NO_KEY = 0 as KeyId;

/** A record fills one cache line. Its three 64-bit fields come first. */
const RECORD_BYTES = 64;
const RECORD_WORDS = RECORD_BYTES / 4;
const CREATE_REVISION = 0;
const MOD_REVISION = 1;
const VERSION = 2;
/** Word offsets of the 32-bit fields. */
const MOD_SUB = 6;
const SLAB = 7;
const OFFSET = 8;
const LENGTH = 9;
const OLDER = 10;
const NAME = 11;
const NAME_LENGTH = 12;
const HASH = 13;
const LEASE_LOW = 14;
const LEASE_HIGH = 15;

const NAME_UNIT_BYTES = 8;
const WORD_BITS = 32n;

/** The state of the records, excluding their memory. */
export interface RecordNumbers {
  readonly records: ArenaNumbers;
  readonly names: ArenaNumbers;
  /** How many of the pieces belong to the name arena. */
  readonly namePieces: number;
}

/**
 * Per-key metadata: a 64-byte record plus the name. A live key has the fields and size of its newest revision, the
 * place of that value in the cache, and a list of older revisions. A dead key has only that list. Invariants of a live key:
 * createRevision <= modRevision, version >= 1, and everything in `older` precedes (modRevision, modSub).
 */
export class KeyRecords implements Places, Imaged<RecordNumbers> {
  readonly #records = new Arena(RECORD_BYTES);
  readonly names = new Arena(NAME_UNIT_BYTES);

  /** Creates a record with only a name. The key is not live yet. */
  create(name: string, hash = hashOf(name)): KeyId {
    const id = this.#make(name.length, hash);
    const block = this.#records.word(id, NAME);
    const bytes = this.names.bytes(block);
    const start = this.names.wordAt(block) * 4;
    for (let i = 0; i < name.length; i++) bytes[start + i] = name.charCodeAt(i);
    return id;
  }

  /** Frees a record. `older` may still be called with its id, and returns no revisions. */
  drop(id: KeyId): void {
    this.names.give(this.#records.word(id, NAME), unitsOf(this.#records.word(id, NAME_LENGTH)));
    this.#records.setWord(id, OLDER, NO_REVISIONS);
    this.#records.give(id, 1);
  }

  /** An exclusive upper bound on key ids. */
  get limit(): number {
    return this.#records.limit;
  }

  /** The memory of the freed records. */
  get spareBytes(): number {
    return this.#records.spareBytes;
  }

  /** Moves a key's name if it is in a retired chunk. */
  moveName(id: KeyId): void {
    const name = this.#records.word(id, NAME);
    if (this.names.isRetired(name))
      this.#records.setWord(id, NAME, this.names.moved(name, unitsOf(this.nameLength(id))));
  }

  nameLength(id: KeyId): number {
    return this.#records.word(id, NAME_LENGTH);
  }

  name(id: KeyId): string {
    const block = this.#records.word(id, NAME);
    const start = this.names.wordAt(block) * 4;
    return byteStringAt(this.names.bytes(block), start, start + this.#records.word(id, NAME_LENGTH));
  }

  /** Copies a key's name to `target` at `offset`. */
  copyName(id: KeyId, target: Uint8Array, offset: number): void {
    const block = this.#records.word(id, NAME);
    const bytes = this.names.bytes(block);
    const start = this.names.wordAt(block) * 4;
    for (let i = 0, length = this.nameLength(id); i < length; i++) target[offset + i] = bytes[start + i] as number;
  }

  hash(id: KeyId): number {
    return this.#records.word(id, HASH);
  }

  is(id: KeyId, name: string): boolean {
    return this.#records.word(id, NAME_LENGTH) === name.length && this.compare(name, id) === 0;
  }

  /** Returns a negative number, zero or a positive number if `name` sorts before, equal to or after the key. */
  compare(name: string, id: KeyId): number {
    const words = this.#records.words(id);
    const at = this.#records.wordAt(id);
    const block = words[at + NAME] as Block;
    const length = words[at + NAME_LENGTH] as number;
    const bytes = this.names.bytes(block);
    const start = this.names.wordAt(block) * 4;
    const shared = Math.min(length, name.length);
    for (let i = 0; i < shared; i++) {
      const difference = name.charCodeAt(i) - (bytes[start + i] as number);
      if (difference !== 0) return difference;
    }
    return name.length - length;
  }

  /** Like `compare`, for two key ids whose first `from` bytes are known to be equal. */
  compareKeys(left: KeyId, right: KeyId, from = 0): number {
    const at = this.firstDifference(left, right, from, this.#records.word(left, NAME_LENGTH));
    return this.digits(left, at, 1) - this.digits(right, at, 1);
  }

  /** Returns the first index from `from` on at which two names differ or one ends, but at most `to`. */
  firstDifference(left: KeyId, right: KeyId, from: number, to: number): number {
    const leftBlock = this.#records.word(left, NAME);
    const rightBlock = this.#records.word(right, NAME);
    const leftBytes = this.names.bytes(leftBlock);
    const rightBytes = this.names.bytes(rightBlock);
    const leftStart = this.names.wordAt(leftBlock) * 4;
    const rightStart = this.names.wordAt(rightBlock) * 4;
    const end = Math.min(to, this.#records.word(left, NAME_LENGTH), this.#records.word(right, NAME_LENGTH));
    let i = from;
    while (i < end && leftBytes[leftStart + i] === rightBytes[rightStart + i]) i++;
    return i;
  }

  /** Returns `count` bytes of a name as a number that sorts like them: each is a digit of base 257, 0 past the end. */
  digits(id: KeyId, from: number, count: number): number {
    const block = this.#records.word(id, NAME);
    const length = this.#records.word(id, NAME_LENGTH);
    const bytes = this.names.bytes(block);
    const start = this.names.wordAt(block) * 4;
    let digits = 0;
    for (let i = from; i < from + count; i++)
      digits = digits * 257 + (i < length ? (bytes[start + i] as number) + 1 : 0);
    return digits;
  }

  exists(id: KeyId): boolean {
    return this.#records.word(id, SLAB) !== 0;
  }

  createRevision(id: KeyId): number {
    return this.#records.float(id, CREATE_REVISION);
  }

  modRevision(id: KeyId): number {
    return this.#records.float(id, MOD_REVISION);
  }

  modSub(id: KeyId): number {
    return this.#records.word(id, MOD_SUB);
  }

  version(id: KeyId): number {
    return this.#records.float(id, VERSION);
  }

  /** Reports whether the key is live and its newest revision is (`main`, `sub`). */
  isAt(id: KeyId, main: number, sub: number): boolean {
    return this.exists(id) && this.modRevision(id) === main && this.modSub(id) === sub;
  }

  setNewest(id: KeyId, createRevision: number, main: number, sub: number, version: number): void {
    this.#records.willChange(id, RECORD_WORDS);
    const floats = this.#records.floats(id);
    const words = this.#records.words(id);
    const at = this.#records.wordAt(id);
    floats[at / 2 + CREATE_REVISION] = createRevision;
    floats[at / 2 + MOD_REVISION] = main;
    floats[at / 2 + VERSION] = version;
    words[at + MOD_SUB] = sub;
  }

  /** Returns the revisions before the newest. For a dead key, returns all revisions, ending with a tombstone. */
  older(id: KeyId): RevisionList {
    return this.#records.word(id, OLDER);
  }

  setOlder(id: KeyId, list: RevisionList): void {
    this.#records.setWord(id, OLDER, list);
  }

  /** Returns the key's lease id, or 0n. */
  lease(id: KeyId): bigint {
    if (!this.hasLease(id)) return 0n;
    const high = BigInt(this.#records.word(id, LEASE_HIGH));
    return BigInt.asIntN(64, (high << WORD_BITS) | BigInt(this.#records.word(id, LEASE_LOW)));
  }

  hasLease(id: KeyId): boolean {
    return this.#records.word(id, LEASE_LOW) !== 0 || this.#records.word(id, LEASE_HIGH) !== 0;
  }

  setLease(id: KeyId, lease: bigint): void {
    this.#records.setWord(id, LEASE_LOW, Number(BigInt.asUintN(32, lease)));
    this.#records.setWord(id, LEASE_HIGH, Number(BigInt.asUintN(32, lease >> WORD_BITS)));
  }

  slab(id: number): number {
    return this.#records.word(id, SLAB);
  }

  offset(id: number): number {
    return this.#records.word(id, OFFSET);
  }

  length(id: number): number {
    return this.#records.word(id, LENGTH);
  }

  place(id: number, slab: number, offset: number, length: number): void {
    const words = this.#records.words(id);
    const at = this.#records.wordAt(id);
    // A restore ignores where a value was cached.
    if (slab === 0 || words[at + SLAB] === 0) this.#records.willChange(id, RECORD_WORDS);
    words[at + SLAB] = slab;
    words[at + OFFSET] = offset;
    words[at + LENGTH] = length;
  }

  freeze(): Image<RecordNumbers, FrozenPiece> {
    const records = this.#records.freeze();
    const names = this.names.freeze();
    const numbers = { records: records.numbers, names: names.numbers, namePieces: names.pieces.length };
    return { numbers, pieces: [...names.pieces, ...records.pieces] };
  }

  restore({ numbers, pieces }: Image<RecordNumbers>): boolean {
    const { records, names, namePieces } = numbers;
    return (
      this.names.restore({ numbers: names, pieces: pieces.slice(0, namePieces) }) &&
      this.#records.restore({ numbers: records, pieces: pieces.slice(namePieces) })
    );
  }

  #make(nameLength: number, hash: number): KeyId {
    const id = this.#records.take(1) as KeyId;
    const words = this.#records.words(id);
    const at = this.#records.wordAt(id);
    words[at + SLAB] = 0;
    words[at + OLDER] = NO_REVISIONS;
    words[at + NAME] = this.names.take(unitsOf(nameLength));
    words[at + NAME_LENGTH] = nameLength;
    words[at + HASH] = hash;
    words[at + LEASE_LOW] = 0;
    words[at + LEASE_HIGH] = 0;
    return id;
  }
}

function unitsOf(nameLength: number): number {
  return Math.max(1, Math.ceil(nameLength / NAME_UNIT_BYTES));
}

/** FNV-1a with a final mixing step. */
const OFFSET_BASIS = 0x811c9dc5;
const PRIME = 0x01000193;
const MIX = 0x2c1b3c6d;

export function hashOf(name: string): number {
  let hash = OFFSET_BASIS;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), PRIME);
  const once = Math.imul(hash ^ (hash >>> 15), MIX);
  return (once ^ (once >>> 13)) >>> 0;
}
