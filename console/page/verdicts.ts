import type { Pulse, StoreState } from './contract.ts';
import { duration, plural } from './text.ts';

/** A sentence and the color of its dot. */
export interface Verdict {
  readonly mark: 'good' | 'warn' | 'bad';
  readonly text: string;
}

/** A write that takes longer than this is stalled. */
export const STALLED_MS = 1_500;

/** Summarizes the store's health. Learners do not count towards a quorum. */
export function storeVerdict({ members, leader, alarms }: StoreState): Verdict {
  const reachable = members.filter(({ role }) => role !== 'down');
  const voters = members.filter(({ isLearner }) => isLearner !== true);
  const counted = `${reachable.length} of ${plural(members.length, 'member')} ${reachable.length === 1 ? 'is' : 'are'} reachable`;
  if (voters.filter(({ role }) => role !== 'down').length <= voters.length / 2)
    return { mark: 'bad', text: `No quorum: ${counted}.` };
  if (leader === null) return { mark: 'bad', text: `No leader: ${counted}.` };
  const isHealthy = reachable.length === members.length && alarms.length === 0;
  return { mark: isHealthy ? 'good' : 'warn', text: `${counted}; the leader is ${leader}.` };
}

/** Summarizes the health of writes from the last completed write and the age of the pending one. */
export function writesVerdict(last: Pulse | undefined, waitingMs: number): Verdict {
  if (last?.error !== undefined) return { mark: 'bad', text: 'Writes are failing' };
  if (waitingMs > STALLED_MS)
    return { mark: 'bad', text: `Writes are stalled: no response for ${duration(waitingMs)}` };
  return last === undefined
    ? { mark: 'warn', text: 'Waiting for the first write' }
    : { mark: 'good', text: 'Writes succeed' };
}
