import type { DiskFile } from '../../io/interfaces.ts';
import { decodeKeyValue, type KeyValue } from '../../proto/gen/etcd.ts';
import { BoltReader } from './bolt-reader.ts';
import { decodeEtcdRevision } from './buckets.ts';
import { databaseBytes } from './digest.ts';
import { etcdFileStatus } from './status.ts';

/** The keys of a snapshot file as of its newest revision. */
export interface CurrentValues {
  readonly revision: number;
  /** Yields the keys with a prefix in the order of their last writes. Each call reads the file again. */
  under(prefix: string): AsyncIterable<KeyValue>;
}

/**
 * Checks a file and finds the current revision of each key. Keys are kept in memory, values are not. Errors:
 * EtcdFileError; DiskError.
 */
export async function currentValues(file: DiskFile): Promise<CurrentValues> {
  const { revision } = await etcdFileStatus(file);
  const reader = await BoltReader.open(file, databaseBytes(await file.size()).sizeBytes, { audit: false });
  const lastRows = new Map<string, number>();
  for await (const { row, value, isTombstone } of revisionsIn(reader)) {
    if (isTombstone) lastRows.delete(value.key);
    else lastRows.set(value.key, row);
  }
  return {
    revision,
    async *under(prefix) {
      for await (const { row, value } of revisionsIn(reader))
        if (value.key.startsWith(prefix) && lastRows.get(value.key) === row) yield value;
    },
  };
}

async function* revisionsIn(
  reader: BoltReader,
): AsyncGenerator<{ readonly row: number; readonly value: KeyValue; readonly isTombstone: boolean }> {
  let row = 0;
  for await (const rows of reader.rows('key')) {
    for (const { key, value } of rows)
      yield { row: row++, value: decodeKeyValue(value), isTombstone: decodeEtcdRevision(key)?.isTombstone === true };
  }
}
