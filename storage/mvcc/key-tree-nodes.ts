/** Maximum keys per leaf and children per inner node. */
export const MAX_FANOUT = 64;
/** A node that shrinks below this is merged with its neighbour. */
export const MIN_FANOUT = 16;

/** Word offsets in a node: the number of keys or children and, in a leaf, the next leaf. */
export const COUNT = 0;
export const NEXT = 1;
/** The offset of a leaf's keys or an inner node's children. */
export const FIRST = 4;
/** The offset of the key count of each child's subtree. */
export const SIZES = FIRST + MAX_FANOUT;
/** The offset of the separators. Child i > 0 has one that is <= all its keys and > all keys of child i - 1. */
export const SEPARATORS = SIZES + MAX_FANOUT;

/** The arena's allocation unit for nodes. */
export const UNIT_BYTES = 16;
export const LEAF_UNITS = (FIRST + MAX_FANOUT) / 4;
export const INNER_UNITS = (SEPARATORS + MAX_FANOUT) / 4;

/** Inserts `word` at index `i` of a column of `count` words. */
export function insertWord(words: Uint32Array, at: number, count: number, i: number, word: number): void {
  for (let to = at + count; to > at + i; to--) words[to] = words[to - 1] as number;
  words[at + i] = word;
}

/** Removes `removed` words from index `i` on of a column of `count` words. */
export function removeWords(words: Uint32Array, at: number, count: number, i: number, removed: number): void {
  for (let to = at + i; to < at + count - removed; to++) words[to] = words[to + removed] as number;
}

/** Copies part of a column. A loop is faster than `set` for so few words. */
export function copyWords(from: Uint32Array, fromAt: number, to: Uint32Array, toAt: number, count: number): void {
  for (let i = 0; i < count; i++) to[toAt + i] = from[fromAt + i] as number;
}
