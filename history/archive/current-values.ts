import { planMemory } from '../../io/memory-plan.ts';
import { memoryLimitBytes } from '../../io/node/memory.ts';
import { assertIndexFits } from '../../member/memory-shares.ts';
import { forEachRow } from '../../member/start/restore-machine.ts';
import { decodeKeyValue, type KeyValue } from '../../proto/gen/etcd.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { decodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { KeyRange } from '../span.ts';
import { keysIn } from './sorted-keys.ts';

/** The number of values that are in memory at a time. */
const BATCH_VALUES = 32;
/** The memory of a key besides its name. Both count twice, because the heap may use only half of the memory. */
const KEY_BYTES = 120;

/** The keys of a backend as of its newest revision. */
export interface BackendValues {
  readonly keys: number;
  /** The revision of the last write, and the store's, which may have been raised since. */
  readonly revision: number;
  readonly storeRevision: number;
  /** Yields the keys with a prefix in the order of their last writes. Errors: DiskError. */
  under(prefix: string): AsyncIterable<KeyValue>;
  /** Yields the keys of a range in key order, without visiting the others. Errors: DiskError. */
  range(range: KeyRange): AsyncIterable<KeyValue>;
}

/** Finds the current row of each key. Keys are kept in memory, values are not. Errors: DiskError; those of `assertIndexFits`. */
export async function indexValues(backend: Pick<Backend, 'view' | 'getMany'>): Promise<BackendValues> {
  const rows = new Map<string, string>();
  const plan = planMemory(memoryLimitBytes());
  let revision = 0;
  let storeRevision = 0;
  let bytes = 0;
  await forEachRow(backend, 'revision', (row, value) => {
    const { main = 0, tombstone } = decodeRevisionKey(row) ?? {};
    storeRevision = main;
    // A row without a value records a raise of the revision.
    if (value.length === 0) return;
    revision = main;
    const { key } = decodeKeyValue(value);
    if (rows.delete(key)) bytes -= KEY_BYTES + key.length;
    if (tombstone !== false) return;
    rows.set(key, Buffer.from(row).toString('latin1'));
    bytes += KEY_BYTES + key.length;
    assertIndexFits(plan, 2 * bytes);
  });
  const read = async (batch: readonly Uint8Array[]): Promise<readonly KeyValue[]> =>
    (await backend.getMany('revision', batch)).flatMap((value) => (value === undefined ? [] : [decodeKeyValue(value)]));
  async function* valuesOf(keys: Iterable<string>, prefix = ''): AsyncIterable<KeyValue> {
    const batch: Uint8Array[] = [];
    for (const key of keys) {
      const row = key.startsWith(prefix) ? rows.get(key) : undefined;
      if (row !== undefined) batch.push(Buffer.from(row, 'latin1'));
      if (batch.length === BATCH_VALUES) yield* await read(batch.splice(0));
    }
    if (batch.length > 0) yield* await read(batch);
  }
  let sorted: readonly string[] | undefined;
  return {
    keys: rows.size,
    revision,
    storeRevision,
    under: (prefix) => valuesOf(rows.keys(), prefix),
    range(range) {
      sorted ??= [...rows.keys()].sort();
      return valuesOf(keysIn(sorted, range));
    },
  };
}
