import type { Command } from 'commander';
import type { Outcome } from '../../server/master/recovery/describe.ts';
import { leaveBlockedCalls } from '../../server/process/blocked-calls.ts';
import { addOutput } from './output.ts';

/** Adds `-o` to a command that plans a generation. The returned function prints its outcome, as its last action. */
export function addPlanOutput(command: Command): (outcome: Outcome) => Promise<void> {
  const print = addOutput(command);
  return async ({ summary, lines }) => {
    const { describePlan } = await import('../../server/master/recovery/describe.ts');
    print(summary ?? {}, [...(summary ? describePlan(summary) : []), ...lines].join('\n'));
    // The archive may be on a hung mount.
    await leaveBlockedCalls();
  };
}
