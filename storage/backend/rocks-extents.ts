/** A table file's smallest and largest key in RocksDB's property `rocksdb.sstables`. */
const FILE_RANGE = /\['([0-9A-F]*)' seq:\d+, type:\d+ \.\. '([0-9A-F]*)' seq:\d+, type:\d+\]/g;

/** Hexadecimal keys sort like their bytes. */
const filesIn = (tables: string) =>
  [...tables.matchAll(FILE_RANGE)].map(([, first = '', last = '']) => ({ first, last }));

/** Returns the last key of each group of table files that overlap, in order. `tables` is RocksDB's list of the files. */
export function extentEnds(tables: string): readonly Buffer[] {
  const files = filesIn(tables);
  files.sort((a, b) => (a.first < b.first ? -1 : 1));
  const ends: string[] = [];
  for (const { first, last } of files) {
    const end = ends.at(-1);
    if (end === undefined || first > end) ends.push(last);
    else if (last > end) ends[ends.length - 1] = last;
  }
  return ends.map((end) => Buffer.from(end, 'hex'));
}

/** Returns the first and last key of each file in level 0 that overlaps no other. */
export function loneNewFiles(tables: string): readonly (readonly [Buffer, Buffer])[] {
  const all = filesIn(tables);
  return filesIn(tables.split('--- level 1 ')[0] ?? '')
    .filter(({ first, last }) => all.filter((other) => other.first <= last && first <= other.last).length === 1)
    .map(({ first, last }) => [Buffer.from(first, 'hex'), Buffer.from(last, 'hex')] as const);
}
