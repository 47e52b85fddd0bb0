import { eventually } from '../../kit/process.ts';
import type { Body } from './kinds.ts';
import type { State } from './state.ts';

/** How often a node renews its lease, and after how long without that it is unreachable. */
export const HEARTBEAT_MS = 8_000;
export const GRACE_MS = 30_000;

/** The reason in a node's last Ready condition before it loses power. */
export const POWER_OFF = 'PowerOff';

const reasonOf = ({ status }: Body): string | undefined =>
  status.conditions.find(({ type }: Body) => type === 'Ready').reason;

/** Reports whether a node renews its lease. */
export const isAlive = (node: Body): boolean => ![POWER_OFF, 'NodeStatusUnknown'].includes(reasonOf(node) ?? '');

/** Waits until the controllers have noticed the nodes without power. Reports whether there were any. */
export async function awaitSilence(states: readonly State[]): Promise<boolean> {
  const isNoticed = (): true | undefined =>
    states.every((state) => state.list('nodes').every((node) => reasonOf(node) !== POWER_OFF)) || undefined;
  if (isNoticed()) return false;
  return eventually('a silent node is noticed', isNoticed, { timeoutMs: 5 * GRACE_MS, everyMs: 500 });
}
