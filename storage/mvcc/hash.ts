import { byteString, utf8Bytes } from '../../base/bytes.ts';
import { crc32c } from '../../base/crc32c.ts';
import type { StoreError } from '../../base/store-error.ts';
import { NO_KEY } from './key-records.ts';
import { parseKeyValue } from './key-value.ts';
import type { RevisionPair } from './loaded-values.ts';
import { countAt, revisionError, versionAt } from './range.ts';
import { decodeRevisionKey, etcdRevisionKey } from './revision-key.ts';
import type { Store } from './store.ts';

/** The name of etcd's revision bucket, which starts the hash. */
const BUCKET = utf8Bytes('key');

/**
 * Computes HashKV as etcd does: the CRC-32C of the bucket name and the key and value of every row at or below
 * `revision`, excluding compacted rows and tombstones at the compact revision. The driver streams the rows from a view
 * taken when this object was created, after all pending writes.
 * Source: etcd server/storage/mvcc/hash.go.
 */
export class HashKv {
  /** The revision that is hashed. The response header has the current revision instead. */
  readonly revision: number;
  /** -1 when nothing was ever compacted, as in etcd. */
  readonly compactRevision: number;
  readonly #store: Store;
  readonly #compactedAt: number;
  /** Whether no key exists at `revision`, in which case etcd's keep-set is empty and ignored. */
  readonly #keepsNothing: boolean;
  #hash = crc32c(BUCKET);

  constructor(store: Store, revision: number) {
    this.#store = store;
    this.revision = revision;
    this.#compactedAt = store.compactRevision;
    this.compactRevision = store.compactRevision === 0 ? -1 : store.compactRevision;
    this.#keepsNothing = countAt(store, '\0', '\0', revision) === 0;
  }

  /** Takes the next row of the `revision` keyspace, in byte order of the row keys. */
  row(key: Uint8Array, value: Uint8Array): void {
    const at = decodeRevisionKey(key);
    if (at === undefined || at.main > this.revision) return;
    if (at.main <= this.#compactedAt && !this.#isKept(at, value)) return;
    if (at.tombstone && at.main === this.#compactedAt) return;
    this.#hash = crc32c(value, crc32c(etcdRevisionKey(key), this.#hash));
  }

  /** Returns the hash, or undefined if a compaction intervened and the caller must start again. */
  finish(): number | undefined {
    return this.#store.compactRevision === this.#compactedAt ? this.#hash : undefined;
  }

  #isKept(at: RevisionPair, value: Uint8Array): boolean {
    const fields = parseKeyValue(value);
    // etcd treats the placeholder row of a bumped revision as an ordinary key that is never superseded.
    if (fields === undefined || fields.keyEnd === 0) return true;
    const key = byteString(value.subarray(fields.keyStart, fields.keyEnd));
    // A revision superseded after the compact revision still exists, but is hashed only if the keep-set is empty.
    const kept = revisionOf(this.#store, key, this.#keepsNothing ? this.#compactedAt : this.revision);
    return kept !== undefined && kept.main === at.main && kept.sub === at.sub;
  }
}

/** Starts the hash at `revision` (0: the current one). Errors: COMPACTED, FUTURE_REVISION. */
export function planHash(store: Store, revision: number): HashKv | { readonly error: StoreError } {
  const error = revisionError(store, revision, store.revision);
  return error === undefined ? new HashKv(store, revision <= 0 ? store.revision : revision) : { error };
}

function revisionOf({ keys }: Store, key: string, at: number): RevisionPair | undefined {
  const id = keys.find(key);
  if (id === NO_KEY) return undefined;
  const { records, lists } = keys;
  if (records.exists(id) && records.modRevision(id) <= at)
    return { main: records.modRevision(id), sub: records.modSub(id) };
  return versionAt(lists, records.older(id), at);
}
