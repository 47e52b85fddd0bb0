import { assert } from '../../base/assert.ts';
import { Arena, type ArenaNumbers, type Block, NO_BLOCK } from './arena.ts';
import type { FrozenPiece, Image, Imaged } from './image.ts';
import { KeyCursor } from './key-cursor.ts';
import { type KeyId, type KeyRecords, NO_KEY } from './key-records.ts';
import {
  COUNT,
  copyWords,
  FIRST,
  INNER_UNITS,
  insertWord,
  LEAF_UNITS,
  MAX_FANOUT,
  MIN_FANOUT,
  NEXT,
  removeWords,
  SEPARATORS,
  SIZES,
  UNIT_BYTES,
} from './key-tree-nodes.ts';

/** The state of a tree, excluding its memory. */
export interface TreeNumbers {
  readonly nodes: ArenaNumbers;
  readonly root: Block;
  readonly last: Block;
  readonly height: number;
  readonly size: number;
}

interface KeyBounds {
  readonly least: KeyId;
  readonly limit: KeyId;
}

/**
 * An order-statistic B+tree of keys. Each node stores the size of each child's subtree, so counting a range and finding
 * its n-th key take O(log n). Every separator is a key in the tree. The tree must not change while a cursor is in use.
 */
export class KeyTree implements Imaged<TreeNumbers> {
  readonly #records: KeyRecords;
  #nodes = new Arena(UNIT_BYTES);
  #root: Block;
  /** The rightmost leaf. */
  #last: Block;
  /** Levels above the leaves. */
  #height = 0;
  #size = 0;
  /** The first key of the node that the last insertion split off. */
  #separator: KeyId = NO_KEY;

  constructor(records: KeyRecords) {
    this.#records = records;
    this.#root = this.#makeLeaf();
    this.#last = this.#root;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns the key's id, or NO_KEY if it is not in the tree. */
  find(name: string): KeyId {
    if (this.#isPast(name)) return NO_KEY;
    const leaf = this.#leafOf(name);
    const words = this.#nodes.words(leaf);
    const at = this.#nodes.wordAt(leaf);
    const i = this.#lowerBound(words, at, name);
    if (i === words[at + COUNT]) return NO_KEY;
    const id = words[at + FIRST + i] as KeyId;
    return this.#records.is(id, name) ? id : NO_KEY;
  }

  /** Inserts key `id`, named `name`, which must not be in the tree. */
  insert(name: string, id: KeyId): void {
    this.#add(this.#isPast(name) ? undefined : name, id);
  }

  /** Inserts key `id`, which must be greater than every key in the tree. */
  append(id: KeyId): void {
    this.#add(undefined, id);
  }

  /** Deletes key `id`, named `name`, which must be in the tree, and the next `count - 1` keys. */
  delete(name: string, id: KeyId, count = 1): void {
    for (let left = count - this.#deleteInLeaf(name, id, count); left > 0; ) {
      const next = this.cursor(name);
      assert(next.valid, 'the deleted keys must be in the tree');
      left -= this.#deleteInLeaf(this.#records.name(next.id), next.id, left);
    }
  }

  /** Like `delete`, but it stops at the end of the key's leaf. Returns the number of deleted keys. */
  #deleteInLeaf(name: string, id: KeyId, most: number): number {
    const removed = this.#remove(this.#root, this.#height, name, id, most);
    this.#size -= removed;
    if (this.#height === 0 || this.#countOf(this.#root) > 1) return removed;
    const child = this.#nodes.words(this.#root)[this.#nodes.wordAt(this.#root) + FIRST] as Block;
    this.#nodes.give(this.#root, INNER_UNITS);
    this.#root = child;
    this.#height--;
    return removed;
  }

  /** Returns the number of keys smaller than `name`. */
  rank(name: string): number {
    let rank = 0;
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      const words = this.#nodes.words(node);
      const at = this.#nodes.wordAt(node);
      const i = this.#childOf(words, at, name);
      for (let c = 0; c < i; c++) rank += words[at + SIZES + c] as number;
      node = words[at + FIRST + i] as Block;
    }
    return rank + this.#lowerBound(this.#nodes.words(node), this.#nodes.wordAt(node), name);
  }

  /** Returns the number of keys in [from, to). An undefined `to` means no upper bound. */
  count(from: string, to: string | undefined): number {
    const end = to === undefined ? this.#size : this.rank(to);
    return Math.max(0, end - this.rank(from));
  }

  /** Returns a cursor at the first key >= `from`. */
  cursor(from: string): KeyCursor {
    const leaf = this.#leafOf(from);
    return new KeyCursor(this.#nodes, leaf, this.#lowerBound(this.#nodes.words(leaf), this.#nodes.wordAt(leaf), from));
  }

  /** Returns a cursor at the key with the given rank, 0 <= rank <= size. */
  cursorAt(rank: number): KeyCursor {
    assert(rank >= 0 && rank <= this.#size, 'the rank must be within the tree');
    let node = this.#root;
    let left = rank;
    for (let level = this.#height; level > 0; level--) {
      const words = this.#nodes.words(node);
      const at = this.#nodes.wordAt(node);
      let i = 0;
      for (; i < (words[at + COUNT] as number) - 1; i++) {
        const size = words[at + SIZES + i] as number;
        if (left < size) break;
        left -= size;
      }
      node = words[at + FIRST + i] as Block;
    }
    return new KeyCursor(this.#nodes, node, left);
  }

  freeze(): Image<TreeNumbers, FrozenPiece> {
    const { numbers: nodes, pieces } = this.#nodes.freeze();
    return { numbers: { nodes, root: this.#root, last: this.#last, height: this.#height, size: this.#size }, pieces };
  }

  restore({ numbers, pieces }: Image<TreeNumbers>): boolean {
    this.#nodes = new Arena(UNIT_BYTES);
    this.#root = numbers.root;
    this.#last = numbers.last;
    this.#height = numbers.height;
    this.#size = numbers.size;
    if (!this.#nodes.restore({ numbers: numbers.nodes, pieces })) return false;
    const { limit } = this.#nodes;
    return this.#root < limit && this.#last < limit && this.#sizeOf(this.#root, this.#height) === this.#size;
  }

  /**
   * Asserts that keys ascend, subtree sizes are correct, separators are valid keys of the tree, and leaves are linked
   * in order.
   */
  check(): void {
    const leaves: Block[] = [];
    const size = this.#checkNode(this.#root, this.#height, { least: NO_KEY, limit: NO_KEY }, leaves);
    assert(size === this.#size, 'the size of the tree matches its keys');
    for (const [i, leaf] of leaves.entries()) {
      const next = this.#nodes.words(leaf)[this.#nodes.wordAt(leaf) + NEXT];
      assert(next === (leaves[i + 1] ?? NO_BLOCK), 'a leaf links to the next leaf');
    }
    assert(leaves.at(-1) === this.#last, 'the last leaf is up to date');
  }

  /** Checks that a subtree's keys are in [least, limit), where NO_KEY means unbounded, and returns their number. */
  #checkNode(node: Block, level: number, bounds: KeyBounds, leaves: Block[]): number {
    const words = this.#nodes.words(node);
    const at = this.#nodes.wordAt(node);
    const count = words[at + COUNT] as number;
    assert(count <= MAX_FANOUT && (count > 0 || node === this.#root), 'a node is neither empty nor too large');
    if (level === 0) {
      leaves.push(node);
      let previous = NO_KEY;
      for (let i = 0; i < count; i++) {
        const id = words[at + FIRST + i] as KeyId;
        this.#checkKey(id, { least: i === 0 ? bounds.least : NO_KEY, limit: bounds.limit });
        if (previous !== NO_KEY) assert(this.#records.compareKeys(previous, id) < 0, 'keys of a leaf ascend');
        previous = id;
      }
      return count;
    }
    let size = 0;
    for (let i = 0; i < count; i++) {
      const least = i === 0 ? bounds.least : (words[at + SEPARATORS + i] as KeyId);
      const limit = i === count - 1 ? bounds.limit : (words[at + SEPARATORS + i + 1] as KeyId);
      if (i > 0) assert(this.find(this.#records.name(least)) === least, 'a separator is a key of the tree');
      const under = this.#checkNode(words[at + FIRST + i] as Block, level - 1, { least, limit }, leaves);
      assert(under === words[at + SIZES + i], 'the subtree sizes of a node are correct');
      size += under;
    }
    return size;
  }

  #checkKey(id: KeyId, { least, limit }: KeyBounds): void {
    const records = this.#records;
    assert(least === NO_KEY || records.compareKeys(least, id) <= 0, 'a key is at or after the separator before it');
    assert(limit === NO_KEY || records.compareKeys(id, limit) < 0, 'a key is before the separator after it');
  }

  /** Reports whether `name` is greater than every key. This is a fast path, since keys often arrive in order. */
  #isPast(name: string): boolean {
    const words = this.#nodes.words(this.#last);
    const at = this.#nodes.wordAt(this.#last);
    const count = words[at + COUNT] as number;
    return count === 0 || this.#records.compare(name, words[at + FIRST + count - 1] as KeyId) > 0;
  }

  /** Inserts a key. An undefined `name` means that it is the greatest key. */
  #add(name: string | undefined, id: KeyId): void {
    this.#size++;
    const right = this.#insert(this.#root, this.#height, name, id);
    if (right === NO_BLOCK) return;
    const left = this.#root;
    const rightSize = this.#sizeOf(right, this.#height);
    this.#root = this.#nodes.take(INNER_UNITS);
    const words = this.#nodes.words(this.#root);
    const at = this.#nodes.wordAt(this.#root);
    this.#height++;
    words[at + COUNT] = 2;
    words[at + FIRST] = left;
    words[at + FIRST + 1] = right;
    words[at + SIZES] = this.#size - rightSize;
    words[at + SIZES + 1] = rightSize;
    words[at + SEPARATORS] = NO_KEY;
    words[at + SEPARATORS + 1] = this.#separator;
  }

  /**
   * Inserts into a subtree. If the node splits, returns its new right sibling and sets `#separator` to the first key.
   */
  #insert(node: Block, level: number, name: string | undefined, id: KeyId): Block {
    this.#willChange(node, level);
    if (level === 0) return this.#insertIntoLeaf(node, name, id);
    const words = this.#nodes.words(node);
    const at = this.#nodes.wordAt(node);
    const i = name === undefined ? (words[at + COUNT] as number) - 1 : this.#childOf(words, at, name);
    const right = this.#insert(words[at + FIRST + i] as Block, level - 1, name, id);
    words[at + SIZES + i] = (words[at + SIZES + i] as number) + 1;
    if (right === NO_BLOCK) return NO_BLOCK;
    const size = this.#sizeOf(right, level - 1);
    words[at + SIZES + i] = (words[at + SIZES + i] as number) - size;
    return this.#insertChild(node, i + 1, right, size);
  }

  #insertIntoLeaf(leaf: Block, name: string | undefined, id: KeyId): Block {
    const words = this.#nodes.words(leaf);
    const at = this.#nodes.wordAt(leaf);
    const count = words[at + COUNT] as number;
    const i = name === undefined ? count : this.#lowerBound(words, at, name);
    if (count < MAX_FANOUT) {
      insertWord(words, at + FIRST, count, i, id);
      words[at + COUNT] = count + 1;
      return NO_BLOCK;
    }
    // When appending, keep the old leaf full.
    const kept = name === undefined ? count : count >>> 1;
    const right = this.#makeLeaf();
    const rightWords = this.#nodes.words(right);
    const rightAt = this.#nodes.wordAt(right);
    copyWords(words, at + FIRST + kept, rightWords, rightAt + FIRST, count - kept);
    words[at + COUNT] = kept;
    rightWords[rightAt + COUNT] = count - kept;
    rightWords[rightAt + NEXT] = words[at + NEXT] as Block;
    words[at + NEXT] = right;
    if (this.#last === leaf) this.#last = right;
    if (i > kept || kept === count) {
      insertWord(rightWords, rightAt + FIRST, count - kept, i - kept, id);
      rightWords[rightAt + COUNT] = count - kept + 1;
    } else {
      insertWord(words, at + FIRST, kept, i, id);
      words[at + COUNT] = kept + 1;
    }
    this.#separator = rightWords[rightAt + FIRST] as KeyId;
    return right;
  }

  /** Inserts `child`, which has `size` keys starting with `#separator`, at index `i` > 0. */
  #insertChild(node: Block, i: number, child: Block, size: number): Block {
    const words = this.#nodes.words(node);
    const at = this.#nodes.wordAt(node);
    const count = words[at + COUNT] as number;
    if (count < MAX_FANOUT) {
      insertWord(words, at + FIRST, count, i, child);
      insertWord(words, at + SIZES, count, i, size);
      insertWord(words, at + SEPARATORS, count, i, this.#separator);
      words[at + COUNT] = count + 1;
      return NO_BLOCK;
    }
    const kept = count >>> 1;
    const right = this.#nodes.take(INNER_UNITS);
    const rightWords = this.#nodes.words(right);
    const rightAt = this.#nodes.wordAt(right);
    for (const column of [FIRST, SIZES, SEPARATORS])
      copyWords(words, at + column + kept, rightWords, rightAt + column, count - kept);
    words[at + COUNT] = kept;
    rightWords[rightAt + COUNT] = count - kept;
    const first = rightWords[rightAt + SEPARATORS] as KeyId;
    if (i > kept) this.#insertChild(right, i - kept, child, size);
    else this.#insertChild(node, i, child, size);
    this.#separator = first;
    return right;
  }

  /** Only the first key of a leaf can be a separator, so the keys after `id` are none. */
  #remove(node: Block, level: number, name: string, id: KeyId, most: number): number {
    this.#willChange(node, level);
    const words = this.#nodes.words(node);
    const at = this.#nodes.wordAt(node);
    const count = words[at + COUNT] as number;
    if (level === 0) {
      let i = 0;
      while (i < count && words[at + FIRST + i] !== id) i++;
      assert(i < count, 'the deleted key must be in the tree');
      const removed = Math.min(most, count - i);
      removeWords(words, at + FIRST, count, i, removed);
      words[at + COUNT] = count - removed;
      return removed;
    }
    const i = this.#childOf(words, at, name);
    const child = words[at + FIRST + i] as Block;
    const removed = this.#remove(child, level - 1, name, id, most);
    words[at + SIZES + i] = (words[at + SIZES + i] as number) - removed;
    // An empty leaf has no first key, so its separator is replaced after the merge.
    if (this.#countOf(child) > 0) this.#separate(node, level, i, id);
    if (this.#countOf(child) >= MIN_FANOUT || count === 1) return removed;
    this.#join(node, level, i === count - 1 ? i - 1 : i);
    if (i < (words[at + COUNT] as number)) this.#separate(node, level, i, id);
    return removed;
  }

  /** Replaces the separator of child `i` if it is the deleted key `gone`. */
  #separate(node: Block, level: number, i: number, gone: KeyId): void {
    const words = this.#nodes.words(node);
    const at = this.#nodes.wordAt(node);
    if (i === 0 || words[at + SEPARATORS + i] !== gone) return;
    words[at + SEPARATORS + i] = this.#firstOf(words[at + FIRST + i] as Block, level - 1);
  }

  /** Merges children `i` and `i + 1`, or redistributes them evenly if they do not fit in one node. */
  #join(parent: Block, level: number, i: number): void {
    const words = this.#nodes.words(parent);
    const at = this.#nodes.wordAt(parent);
    const left = words[at + FIRST + i] as Block;
    const right = words[at + FIRST + i + 1] as Block;
    this.#willChange(left, level - 1);
    this.#willChange(right, level - 1);
    const isLeaf = level === 1;
    const total = this.#countOf(left) + this.#countOf(right);
    const all = new Uint32Array(3 * total);
    const rightWords = this.#nodes.words(right);
    const rightAt = this.#nodes.wordAt(right);
    if (!isLeaf) rightWords[rightAt + SEPARATORS] = words[at + SEPARATORS + i + 1] as KeyId;
    const columns = isLeaf ? [FIRST] : [FIRST, SIZES, SEPARATORS];
    for (const [c, column] of columns.entries()) {
      this.#read(left, column, all, c * total);
      this.#read(right, column, all, c * total + this.#countOf(left));
    }
    const kept = total <= MAX_FANOUT ? total : total >>> 1;
    for (const [c, column] of columns.entries()) {
      this.#write(left, column, all.subarray(c * total, c * total + kept));
      this.#write(right, column, all.subarray(c * total + kept, (c + 1) * total));
    }
    const size = (words[at + SIZES + i] as number) + (words[at + SIZES + i + 1] as number);
    if (kept < total) {
      words[at + SIZES + i] = this.#sizeOf(left, level - 1);
      words[at + SIZES + i + 1] = size - (words[at + SIZES + i] as number);
      words[at + SEPARATORS + i + 1] = isLeaf ? (all[kept] as number) : (all[2 * total + kept] as number);
      return;
    }
    const count = words[at + COUNT] as number;
    words[at + SIZES + i] = size;
    for (const column of [FIRST, SIZES, SEPARATORS]) removeWords(words, at + column, count, i + 1, 1);
    words[at + COUNT] = count - 1;
    if (isLeaf) {
      this.#nodes.words(left)[this.#nodes.wordAt(left) + NEXT] = rightWords[rightAt + NEXT] as Block;
      if (this.#last === right) this.#last = left;
    }
    this.#nodes.give(right, isLeaf ? LEAF_UNITS : INNER_UNITS);
  }

  #willChange(node: Block, level: number): void {
    this.#nodes.willChange(node, ((level === 0 ? LEAF_UNITS : INNER_UNITS) * UNIT_BYTES) / 4);
  }

  #read(node: Block, column: number, target: Uint32Array, targetAt: number): void {
    copyWords(this.#nodes.words(node), this.#nodes.wordAt(node) + column, target, targetAt, this.#countOf(node));
  }

  #write(node: Block, column: number, values: Uint32Array): void {
    const words = this.#nodes.words(node);
    const at = this.#nodes.wordAt(node);
    copyWords(values, 0, words, at + column, values.length);
    words[at + COUNT] = values.length;
  }

  #makeLeaf(): Block {
    const leaf = this.#nodes.take(LEAF_UNITS);
    const words = this.#nodes.words(leaf);
    const at = this.#nodes.wordAt(leaf);
    words[at + COUNT] = 0;
    words[at + NEXT] = NO_BLOCK;
    return leaf;
  }

  #countOf(node: Block): number {
    return this.#nodes.words(node)[this.#nodes.wordAt(node) + COUNT] as number;
  }

  /** Returns the number of keys in the node's subtree. */
  #sizeOf(node: Block, level: number): number {
    const count = this.#countOf(node);
    if (level === 0) return count;
    const words = this.#nodes.words(node);
    const at = this.#nodes.wordAt(node);
    let size = 0;
    for (let i = 0; i < count; i++) size += words[at + SIZES + i] as number;
    return size;
  }

  #firstOf(node: Block, level: number): KeyId {
    let first: number = node;
    for (let below = level; below >= 0; below--)
      first = this.#nodes.words(first)[this.#nodes.wordAt(first) + FIRST] as number;
    return first as KeyId;
  }

  #leafOf(name: string): Block {
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      const words = this.#nodes.words(node);
      const at = this.#nodes.wordAt(node);
      node = words[at + FIRST + this.#childOf(words, at, name)] as Block;
    }
    return node;
  }

  /** Returns the index of the leaf's first key >= `name`. */
  #lowerBound(words: Uint32Array, at: number, name: string): number {
    let low = 0;
    let high = words[at + COUNT] as number;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#records.compare(name, words[at + FIRST + middle] as KeyId) > 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns the index of the child whose range contains `name`. */
  #childOf(words: Uint32Array, at: number, name: string): number {
    let low = 1;
    let high = words[at + COUNT] as number;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#records.compare(name, words[at + SEPARATORS + middle] as KeyId) < 0) high = middle;
      else low = middle + 1;
    }
    return low - 1;
  }
}
