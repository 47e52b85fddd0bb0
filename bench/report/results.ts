import type { GrowthRow } from '../growth/row.ts';
import type { GeneratorCheck } from '../limits/generator.ts';
import { type Comparison, isDisturbed, nameOf } from '../report.ts';
import type { Machine, Stamp } from './machine.ts';

/** Everything that was measured on one machine: what docs/benchmarks/results.json holds. */
export interface Results {
  readonly machine: Machine;
  readonly generator: readonly GeneratorCheck[];
  readonly loads: readonly (Comparison & Stamp)[];
  readonly growth: readonly (GrowthRow & Stamp)[];
}

/**
 * `newer` in place of the rows of `older` with the same names; what was measured on another machine is not kept beside
 * it. A load that was disturbed does not replace one that was not.
 */
export function merged(older: Results | undefined, newer: Results): Results {
  if (older === undefined || JSON.stringify(older.machine) !== JSON.stringify(newer.machine)) return newer;
  const undisturbed = new Set(older.loads.filter((load) => !isDisturbed(load)).map(nameOf));
  const loads = newer.loads.filter((load) => !isDisturbed(load) || !undisturbed.has(nameOf(load)));
  return {
    machine: newer.machine,
    generator: newer.generator.length > 0 ? newer.generator : older.generator,
    loads: replaced(older.loads, loads, nameOf),
    growth: replaced(older.growth, newer.growth, (row) => `${row.name} ${row.keys}`),
  };
}

function replaced<T>(older: readonly T[], newer: readonly T[], keyOf: (row: T) => string): readonly T[] {
  const byKey = new Map(newer.map((row) => [keyOf(row), row]));
  const kept = older.map((row) => {
    const key = keyOf(row);
    const replacement = byKey.get(key) ?? row;
    byKey.delete(key);
    return replacement;
  });
  return [...kept, ...byKey.values()];
}

/** With fractions of six digits: more would only be noise in a diff. */
export function jsonOf(value: unknown): string {
  const rounded = (_: string, v: unknown): unknown =>
    typeof v === 'number' && !Number.isInteger(v) ? Number(v.toPrecision(6)) : v;
  return `${JSON.stringify(value, rounded, 1)}\n`;
}
