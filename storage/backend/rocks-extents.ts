/** A table file's smallest and largest key in RocksDB's property `rocksdb.sstables`. */
const FILE_RANGE = /\['([0-9A-F]*)' seq:\d+, type:\d+ \.\. '([0-9A-F]*)' seq:\d+, type:\d+\]/g;

/** Returns the last key of each group of table files that overlap, in order. `tables` is RocksDB's list of the files. */
export function extentEnds(tables: string): readonly Buffer[] {
  // Hexadecimal keys sort like their bytes.
  const files = [...tables.matchAll(FILE_RANGE)].map(([, first = '', last = '']) => ({ first, last }));
  files.sort((a, b) => (a.first < b.first ? -1 : 1));
  const ends: string[] = [];
  for (const { first, last } of files) {
    const end = ends.at(-1);
    if (end === undefined || first > end) ends.push(last);
    else if (last > end) ends[ends.length - 1] = last;
  }
  return ends.map((end) => Buffer.from(end, 'hex'));
}
