import type { Extent } from './backend.ts';

/** A table file's smallest and largest key in RocksDB's property `rocksdb.sstables`. */
const FILE_RANGE = /\['([0-9A-F]*)' seq:\d+, type:\d+ \.\. '([0-9A-F]*)' seq:\d+, type:\d+\]/g;

/** Hexadecimal keys sort like their bytes. */
const filesIn = (tables: string) =>
  [...tables.matchAll(FILE_RANGE)].map(([, first = '', last = '']) => ({ first, last }));

/** Returns the groups of table files that overlap, in order. `tables` is RocksDB's list of the files. */
export function extentsIn(tables: string): readonly Extent[] {
  const groups: { last: string; hasGarbage: boolean }[] = [];
  for (const { first, last } of filesIn(tables).sort((a, b) => (a.first < b.first ? -1 : 1))) {
    const group = groups.at(-1);
    if (group === undefined || first > group.last) groups.push({ last, hasGarbage: false });
    else Object.assign(group, { last: last > group.last ? last : group.last, hasGarbage: true });
  }
  return groups.map((group) => ({ ...group, last: Buffer.from(group.last, 'hex') }));
}

/** Returns the first and last key of each file in level 0 that overlaps no other. */
export function loneNewFiles(tables: string): readonly (readonly [Buffer, Buffer])[] {
  const all = filesIn(tables);
  return filesIn(tables.split('--- level 1 ')[0] ?? '')
    .filter(({ first, last }) => all.filter((other) => other.first <= last && first <= other.last).length === 1)
    .map(({ first, last }) => [Buffer.from(first, 'hex'), Buffer.from(last, 'hex')] as const);
}
