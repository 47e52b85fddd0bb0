import { assert } from '../../base/assert.ts';
import { utf8Text } from '../../base/bytes.ts';
import { BLOCK_OF } from './checkpoint.ts';
import { Columns } from './columns.ts';
import type { Store } from './store.ts';

/** The number of columns in a block, by block kind. */
const COLUMNS: readonly number[] = [2, 2, 4, 1];

/**
 * Rebuilds a store from checkpoint blocks and takes ownership of their memory. No value is cached. The caller
 * must have verified the blocks' checksums. The store must be empty except for its compact revision.
 */
export class CheckpointRestore {
  readonly #store: Store;
  readonly #revision: number;
  #kind = -1;
  #numbers: readonly unknown[] = [];
  /** Memory pieces, indexed by the part of `Keys` that they belong to. */
  readonly #pieces: Uint8Array[][];
  #previousMain = 0;

  constructor(store: Store, revision: number) {
    assert(store.changes.end === 0 && store.keys.live.size === 0, 'only an empty store is restored');
    this.#store = store;
    this.#revision = revision;
    this.#pieces = store.keys.parts.map(() => []);
  }

  /** Restores a block. Returns false if it is invalid. */
  block(block: Uint8Array): boolean {
    const columns = Columns.open(block);
    const [kind = -1, ...numbers] = columns?.words() ?? [];
    if (columns === undefined || columns.count !== COLUMNS[kind] || kind < this.#kind || this.isWhole) return false;
    if (kind > BLOCK_OF.piece && this.#kind <= BLOCK_OF.piece && !this.#restoreKeys()) return false;
    this.#kind = kind;
    if (kind === BLOCK_OF.numbers) return this.#addNumbers(columns.bytes());
    if (kind === BLOCK_OF.piece) return this.#addPiece(numbers, columns.bytes());
    if (kind === BLOCK_OF.changes) return this.#addChanges(columns);
    this.#store.largestBytes = numbers[0] ?? Number.POSITIVE_INFINITY;
    this.#registerLiveKeys();
    return true;
  }

  /** Whether the last block is restored. */
  get isWhole(): boolean {
    return this.#kind === BLOCK_OF.end;
  }

  /** The records still name the slabs of the process that saved them. */
  #registerLiveKeys(): void {
    const store = this.#store;
    const { records, live } = store.keys;
    for (const cursor = live.cursor(''); cursor.valid; cursor.next()) {
      const { id } = cursor;
      store.slabs.placeUncached(id, records.length(id));
      if (records.hasLease(id)) store.attach(records.lease(id), id);
    }
    store.revision = this.#revision;
  }

  #addNumbers(bytes: Uint8Array): boolean {
    if (this.#numbers.length > 0) return false;
    this.#numbers = parsed(bytes);
    return this.#numbers.length === this.#pieces.length;
  }

  #addPiece([part = -1]: readonly number[], piece: Uint8Array): boolean {
    return this.#pieces[part]?.push(piece) !== undefined;
  }

  #restoreKeys(): boolean {
    const { parts } = this.#store.keys;
    try {
      return parts.every((part, i) => part.restore({ numbers: this.#numbers[i], pieces: this.#pieces[i] ?? [] }));
    } catch (error) {
      // The parsed JSON may have any shape.
      if (error instanceof TypeError || error instanceof RangeError) return false;
      throw error;
    }
  }

  #addChanges(columns: Columns): boolean {
    const mains = columns.floats();
    const details = columns.floats();
    const keys = columns.words();
    if (details.length !== mains.length || keys.length !== mains.length || !this.#areKeys(keys)) return false;
    for (const main of mains) {
      if (main < this.#previousMain || main > this.#revision) return false;
      this.#previousMain = main;
    }
    this.#store.changes.appendAll({ mains, details, keys });
    return true;
  }

  #areKeys(ids: Uint32Array): boolean {
    const { limit } = this.#store.keys.records;
    return ids.every((id) => id < limit);
  }
}

function parsed(bytes: Uint8Array): readonly unknown[] {
  try {
    const numbers: unknown = JSON.parse(utf8Text(bytes));
    return Array.isArray(numbers) ? numbers : [];
  } catch {
    return [];
  }
}
