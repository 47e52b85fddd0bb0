import type { StoreError } from '../../base/store-error.ts';
import { NO_KEY } from './key-records.ts';
import type { RevisionPair } from './loaded-values.ts';
import { countAt, revisionError, versionAt } from './range.ts';
import type { CompactedRows, HashBounds } from './row-hash.ts';
import type { Store } from './store.ts';

/**
 * The part of HashKV that needs the index. The driver feeds a RowHash from a view that has all writes up to `revision`.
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

  constructor(store: Store, revision: number) {
    this.#store = store;
    this.revision = revision;
    this.#compactedAt = store.compactRevision;
    this.compactRevision = store.compactRevision === 0 ? -1 : store.compactRevision;
    this.#keepsNothing = countAt(store, '\0', '\0', revision) === 0;
  }

  get bounds(): HashBounds {
    return { revision: this.revision, compactedAt: this.#compactedAt };
  }

  /** Whether a compaction has intervened, so that the caller must start again. */
  get isOutdated(): boolean {
    return this.#store.compactRevision !== this.#compactedAt;
  }

  /** Reports for each compacted row whether it is hashed. */
  kept({ keys, mains, subs }: CompactedRows): readonly boolean[] {
    // A revision superseded after the compact revision still exists, but is hashed only if the keep-set is empty.
    const at = this.#keepsNothing ? this.#compactedAt : this.revision;
    return keys.map((key, i) => {
      // etcd treats the placeholder row of a bumped revision as an ordinary key that is never superseded.
      if (key === '') return true;
      const kept = revisionOf(this.#store, key, at);
      return kept !== undefined && kept.main === mains[i] && kept.sub === subs[i];
    });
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
