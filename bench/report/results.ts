import type { GrowthRow } from '../growth/row.ts';
import { type Comparison, isDisturbed, nameOf } from '../report.ts';
import type { Machine, Stamp } from './machine.ts';

/** All measurements of one machine, as `--save` stores them. */
export interface Results {
  readonly machine: Machine;
  readonly loads: readonly (Comparison & Stamp)[];
  readonly growth: readonly (GrowthRow & Stamp)[];
}

/** Replaces the rows of `older` with those of the same names in `newer`. Rows from another machine are dropped. */
export function merged(older: Results | undefined, newer: Results): Results {
  if (older === undefined || JSON.stringify(older.machine) !== JSON.stringify(newer.machine)) return newer;
  return {
    machine: newer.machine,
    loads: replaced(older.loads, newer.loads, { keyOf: nameOf, isDisturbed }),
    growth: replaced(older.growth, newer.growth, {
      keyOf: (row) => `${row.name} ${row.keys}`,
      isDisturbed: (row) => row.isDisturbed === true,
    }),
  };
}

/** Replaces each older row with the newer one of the same key. A disturbed row does not replace an undisturbed one. */
export function replaced<Row>(
  older: readonly Row[],
  newer: readonly Row[],
  { keyOf, isDisturbed }: { readonly keyOf: (row: Row) => string; readonly isDisturbed: (row: Row) => boolean },
): readonly Row[] {
  const byKey = new Map(older.map((row) => [keyOf(row), row]));
  for (const row of newer) {
    const former = byKey.get(keyOf(row));
    if (former === undefined || isDisturbed(former) || !isDisturbed(row)) byKey.set(keyOf(row), row);
  }
  return [...byKey.values()];
}

/** Encodes JSON with six-digit fractions, because more would only add noise to diffs. */
export function jsonOf(value: unknown): string {
  const rounded = (_: string, v: unknown): unknown =>
    typeof v === 'number' && !Number.isInteger(v) ? Number(v.toPrecision(6)) : v;
  return `${JSON.stringify(value, rounded, 1)}\n`;
}
