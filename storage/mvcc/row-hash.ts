import { byteStringAt, utf8Bytes } from '../../base/bytes.ts';
import { Crc32cStream } from '../../base/crc32c-stream.ts';
import { parseKeyValue } from './key-value.ts';
import { decodeRevisionKey, etcdRevisionKey } from './revision-key.ts';

/** The name of etcd's revision bucket, which starts the hash. */
const BUCKET = utf8Bytes('key');

export interface HashBounds {
  readonly revision: number;
  /** The compact revision, or 0. */
  readonly compactedAt: number;
}

/** Rows at or below the compact revision, in columns. The key is empty if a row has none. */
export interface CompactedRows {
  readonly keys: readonly string[];
  readonly mains: readonly number[];
  readonly subs: readonly number[];
}

type Rows = readonly { readonly key: Uint8Array; readonly value: Uint8Array }[];

/**
 * The part of HashKV that needs no index: the CRC-32C of the bucket name and the key and value of every row at or below
 * `revision`, excluding compacted rows and tombstones at the compact revision.
 * Source: etcd server/storage/mvcc/hash.go.
 */
export class RowHash {
  readonly #bounds: HashBounds;
  readonly #hash = new Crc32cStream();

  constructor(bounds: HashBounds) {
    this.#bounds = bounds;
    this.#hash.add(BUCKET);
  }

  get value(): number {
    return this.#hash.value();
  }

  /** Returns the rows that count only if the index has kept them (`HashKv.kept`). */
  compactedOf(rows: Rows): CompactedRows {
    const compacted = { keys: [] as string[], mains: [] as number[], subs: [] as number[] };
    for (const { key, value } of rows) {
      const at = decodeRevisionKey(key);
      if (at === undefined) continue;
      if (at.main > this.#bounds.compactedAt) break;
      const fields = parseKeyValue(value);
      compacted.keys.push(fields ? byteStringAt(value, fields.keyStart, fields.keyEnd) : '');
      compacted.mains.push(at.main);
      compacted.subs.push(at.sub);
    }
    return compacted;
  }

  /** Takes the next rows of the `revision` keyspace, in order. `kept` has one element for each of their compacted rows. */
  add(rows: Rows, kept: readonly boolean[]): void {
    const { revision, compactedAt } = this.#bounds;
    let compacted = 0;
    for (const { key, value } of rows) {
      const at = decodeRevisionKey(key);
      if (at === undefined || (at.main <= compactedAt && !kept[compacted++])) continue;
      if (at.main > revision || (at.tombstone && at.main === compactedAt)) continue;
      this.#hash.add(etcdRevisionKey(key));
      this.#hash.add(value);
    }
  }
}
