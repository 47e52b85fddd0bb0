import { invalidValue } from '../config/usage-error.ts';
import type { Fault as Injected } from '../fault-injection/types.d.ts';

/** The groups in which a report counts faults. */
export const FAULT_GROUPS = ['kill', 'write', 'read', 'watch', 'stale', 'leader', 'control-plane'] as const;
export type FaultGroup = (typeof FAULT_GROUPS)[number];

/**
 * The kinds of faults that a search tries, with their groups. The names are those of `fault-injection/catalogue.ts`,
 * except for two that stand for several of its faults. An `error` at a read is in the group `read`.
 */
export const GROUP_OF = {
  kill: 'kill',
  error: 'write',
  'lose-response': 'write',
  conflict: 'write',
  'delay-watch': 'watch',
  'expire-watch': 'watch',
  'cut-watch': 'watch',
  'stale-read': 'stale',
  'lose-lease': 'leader',
  freeze: 'leader',
  'control-plane': 'control-plane',
} as const satisfies Partial<Record<Injected['kind'] | 'lose-lease' | 'control-plane', FaultGroup>>;

export type FaultKind = keyof typeof GROUP_OF;
export const FAULT_KINDS = Object.keys(GROUP_OF) as readonly FaultKind[];

/** A value of `--faults`. */
export type FaultSelector = FaultGroup | FaultKind;

/** Returns the selectors that `--faults` names, or all that are `known` without the flag. Errors: UsageError. */
export function parseSelectors(given: readonly string[] | undefined, known: readonly FaultSelector[]): FaultSelector[] {
  const names = new Set(given?.map((name) => name.toLowerCase()) ?? known);
  const all = [...new Set(known)];
  const selectors = all.filter((one) => names.has(one));
  if (selectors.length === 0 || selectors.length < names.size)
    throw invalidValue('faults', String(given), `must be some of ${all.join(', ')}`);
  return selectors;
}
