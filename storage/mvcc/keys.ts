import type { Imaged } from './image.ts';
import { KeyHints } from './key-hints.ts';
import { hashOf, type KeyId, KeyRecords, NO_KEY } from './key-records.ts';
import { KeyTree } from './key-tree.ts';
import { RevisionLists } from './revision-lists.ts';

/** A move of the index into new memory, which changes nothing that a reader sees. */
export interface Repack {
  readonly freedBytes: number;
  /** The additional memory that it needs until its last step. */
  readonly copiedBytes: number;
  begin(): void;
}

/**
 * The keys that exist (`live`), and the deleted keys that existed at a revision that is still readable (`dead`). A dead
 * key's last revision is a tombstone.
 */
export class Keys {
  readonly records = new KeyRecords();
  readonly lists = new RevisionLists();
  readonly live = new KeyTree(this.records);
  readonly dead = new KeyTree(this.records);
  hints = new KeyHints(this.records);
  /** Where a repack continues. It visits the live keys, and then the dead ones. */
  #unmoved: { readonly tree: KeyTree; readonly from: string } | undefined;

  /** Returns the live or dead key with this name, or NO_KEY. */
  find(name: string): KeyId {
    const hash = hashOf(name);
    const hinted = this.hints.find(name, hash);
    if (hinted !== NO_KEY) return hinted;
    const living = this.live.find(name);
    const id = living === NO_KEY ? this.dead.find(name) : living;
    if (id !== NO_KEY) this.hints.add(id, hash, this.#count);
    return id;
  }

  /** Returns the live key with this name, or NO_KEY. */
  findLive(name: string): KeyId {
    const id = this.find(name);
    return id !== NO_KEY && this.records.exists(id) ? id : NO_KEY;
  }

  /** Adds a new key to `live`. The caller must then set its newest revision and value. */
  create(name: string): KeyId {
    const id = this.records.create(name);
    this.live.insert(name, id);
    this.hints.add(id, this.records.hash(id), this.#count);
    return id;
  }

  /** The structures that a checkpoint stores. Their order must not change. */
  get parts(): readonly Imaged<unknown>[] {
    return [this.records, this.lists.arena, this.live, this.dead, this.hints] as readonly Imaged<unknown>[];
  }

  /** Moves a key from `live` to `dead`. Its value must already be released. */
  markDeleted(name: string, id: KeyId): void {
    this.markAllDeleted([name], [id]);
  }

  /** Like `markDeleted`, for keys that follow each other in `live`. */
  markAllDeleted(names: readonly string[], ids: readonly KeyId[]): void {
    for (let i = 0; i < ids.length; i++) {
      const name = names[i] as string;
      const id = ids[i] as KeyId;
      if (i === 0) this.live.delete(name, id, ids.length);
      this.dead.insert(name, id);
      if (this.#unmoved !== undefined) this.#move(id);
    }
  }

  /** Moves a key from `dead` to `live`. */
  recreate(name: string, id: KeyId): void {
    this.dead.delete(name, id);
    this.live.insert(name, id);
    if (this.#unmoved !== undefined) this.#move(id);
  }

  /** Removes a dead key and its history. */
  forget(id: KeyId): void {
    this.dead.delete(this.records.name(id), id);
    this.free(id);
  }

  /** Frees the record and the history of a key that is in neither tree. */
  free(id: KeyId): void {
    this.lists.drop(this.records.older(id));
    this.hints.forget(id, this.records.hash(id));
    this.records.drop(id);
  }

  /** The memory that forgotten keys and revisions have left for new ones. */
  get spareBytes(): number {
    return this.records.spareBytes + this.records.names.spareBytes + this.lists.arena.spareBytes;
  }

  /** Returns a plan to free the spare names and lists, which suit only others of their size; none during a repack. */
  planRepack(): Repack | undefined {
    if (this.#unmoved !== undefined) return undefined;
    const { names } = this.records;
    const lists = this.lists.arena;
    return {
      freedBytes: names.spareBytes + lists.spareBytes,
      copiedBytes: names.usedBytes + lists.usedBytes,
      begin: () => {
        names.retire();
        lists.retire();
        this.#unmoved = { tree: this.live, from: '' };
      },
    };
  }

  /** Moves up to `maxKeys` keys of a repack that has begun. Returns false if there is none. */
  repackStep(maxKeys: number): boolean {
    if (this.#unmoved === undefined) return false;
    const { tree, from } = this.#unmoved;
    const cursor = tree.cursor(from);
    for (let i = 0; i < maxKeys && cursor.valid; i++, cursor.next()) this.#move(cursor.id);
    if (cursor.valid) this.#unmoved = { tree, from: this.records.name(cursor.id) };
    else if (tree === this.live) this.#unmoved = { tree: this.dead, from: '' };
    else {
      this.#unmoved = undefined;
      this.records.names.dropRetired();
      this.lists.arena.dropRetired();
      this.hints = new KeyHints(this.records);
    }
    return true;
  }

  #move(id: KeyId): void {
    const { records, lists } = this;
    records.moveName(id);
    records.setOlder(id, lists.repacked(records.older(id)));
  }

  get #count(): number {
    return this.live.size + this.dead.size;
  }
}
