import { compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { type Compare, CompareResult, CompareTarget } from '../../proto/gen/etcd.ts';
import type { KeyId } from './key-records.ts';
import { valueBytes } from './key-value.ts';
import type { RevisionPair } from './loaded-values.ts';
import { liveKeys } from './range.ts';
import type { Store } from './store.ts';

/** Compares that hold so far, and depend on values in the backend. */
export interface ComparesFetch {
  readonly revisions: readonly RevisionPair[];
  /** Reports whether the compares hold, given the encoded KeyValues of `revisions` in their order. */
  readonly finish: (values: readonly Uint8Array[]) => boolean;
}

/**
 * Reports whether every key in the range of each compare satisfies it, unless that depends on values in the backend. A
 * missing key has zero fields and fails any value compare.
 */
export function planCompares(store: Store, compares: readonly Compare[]): boolean | ComparesFetch {
  const open: { readonly compare: Compare; readonly at: RevisionPair }[] = [];
  for (const compare of compares) {
    const ids = liveKeys(store, compare.key, compare.rangeEnd, 0);
    if (ids.length === 0 && !holdsForMissing(compare)) return false;
    for (const id of ids) {
      const holds = holdsFor(store, compare, id);
      if (holds === false) return false;
      if (holds === undefined) open.push({ compare, at: store.locate(id) });
    }
  }
  if (open.length === 0) return true;
  return {
    revisions: open.map(({ at }) => at),
    finish: (values) => open.every(({ compare }, i) => holdsForValue(compare, values[i] as Uint8Array)),
  };
}

function holdsForMissing(compare: Compare): boolean {
  if (compare.target === CompareTarget.VALUE) return false;
  if (compare.target === CompareTarget.LEASE) return satisfies(compare.result, orderOf(0n, leaseOperand(compare)));
  return satisfies(compare.result, -numberOperand(compare));
}

/** Returns undefined if the key's value must be loaded first. */
function holdsFor(store: Store, compare: Compare, id: KeyId): boolean | undefined {
  const { target, result } = compare;
  const { records } = store.keys;
  if (target === CompareTarget.MOD) return satisfies(result, records.modRevision(id) - numberOperand(compare));
  if (target === CompareTarget.VALUE) {
    const kv = store.value(id);
    return kv && holdsForValue(compare, kv);
  }
  if (target === CompareTarget.CREATE) return satisfies(result, records.createRevision(id) - numberOperand(compare));
  if (target === CompareTarget.VERSION) return satisfies(result, records.version(id) - numberOperand(compare));
  if (target === CompareTarget.LEASE) return satisfies(result, orderOf(records.lease(id), leaseOperand(compare)));
  // An unknown target compares equal, as in etcd.
  return satisfies(result, 0);
}

function holdsForValue({ result, targetUnion: operand }: Compare, kv: Uint8Array): boolean {
  return satisfies(result, compareBytes(valueBytes(kv), operand?.case === 'value' ? operand.value : EMPTY_BYTES));
}

/** Returns the compare's numeric operand, or zero if its type does not match the target. */
function numberOperand(compare: Compare): number {
  const { target, targetUnion: operand } = compare;
  if (operand?.case === 'version' && target === CompareTarget.VERSION) return operand.version;
  if (operand?.case === 'createRevision' && target === CompareTarget.CREATE) return operand.createRevision;
  if (operand?.case === 'modRevision' && target === CompareTarget.MOD) return operand.modRevision;
  return 0;
}

function leaseOperand({ targetUnion: operand }: Compare): bigint {
  return operand?.case === 'lease' ? operand.lease : 0n;
}

function orderOf(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/**
 * Evaluates a compare. `order` is negative, zero or positive if the key's field is less than, equal to or greater than
 * the operand. An unknown `result` is satisfied.
 */
function satisfies(result: number, order: number): boolean {
  if (result === CompareResult.EQUAL) return order === 0;
  if (result === CompareResult.NOT_EQUAL) return order !== 0;
  if (result === CompareResult.GREATER) return order > 0;
  if (result === CompareResult.LESS) return order < 0;
  return true;
}
