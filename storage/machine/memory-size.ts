import type { AuthStore } from '../auth/auth-store.ts';
import type { Lessor } from '../lease/lessor.ts';
import { MVCC_LIMITS } from '../mvcc/limits.ts';
import type { Store } from '../mvcc/store.ts';

/** The estimated memory of a machine, in bytes. Unlike a measurement, it falls at once with a deletion or compaction. */
export interface MachineMemory {
  /** The index of the live keys. */
  readonly keys: number;
  /** The cached values. */
  readonly values: number;
  /** The deleted keys and the revisions that a compaction would discard. */
  readonly history: number;
  readonly leases: number;
  /** The users and roles. */
  readonly auth: number;
  /** Freed parts of the index, which only it can reuse. */
  readonly spare: number;
}

/** Returns the memory of a state, in constant time. `unorderedKeys` are those that a restore has not put in a tree yet. */
export function memoryOf(
  state: {
    readonly store: Store;
    readonly lessor: Lessor;
    readonly auth: AuthStore;
  },
  unorderedKeys = 0,
): MachineMemory {
  const { store, lessor, auth } = state;
  const { keys, slabs, changes } = store;
  const { keyBytes, changeBytes } = MVCC_LIMITS;
  const count = keys.live.size + keys.dead.size + unorderedKeys;
  const indexBytes = count * keyBytes + keys.records.names.usedBytes;
  // The sizes of the names are known only in total, so deleted keys count as average ones.
  const deadBytes = Math.round((indexBytes * keys.dead.size) / Math.max(1, count));
  return {
    keys: indexBytes - deadBytes,
    values: slabs.usedBytes,
    history: deadBytes + (changes.end - changes.first) * changeBytes,
    leases: lessor.memoryBytes,
    auth: auth.memoryBytes,
    spare: keys.spareBytes,
  };
}

/** Returns the memory that a state cannot do without: all but its cached values and its spare memory. */
export function indexBytesOf({ keys, history, leases, auth }: MachineMemory): number {
  return keys + history + leases + auth;
}
