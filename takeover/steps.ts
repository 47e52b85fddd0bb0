import type { CancelSignal } from '../base/cancel.ts';
import { StoreError } from '../base/store-error.ts';
import type { Member } from '../member/member.ts';
import type { TakeoverStep } from '../proto/gen/command.ts';

/** Commits a step. Errors: StoreError, also if its epoch has ended. */
export async function commitStep(member: Member, takeover: TakeoverStep, signal: CancelSignal): Promise<void> {
  if (signal.aborted) throw new StoreError('REQUEST_CANCELED');
  const { outcome } = await member.propose({ case: 'takeover', takeover }, member.deadline({ signal }));
  if (outcome.type === 'error') throw outcome.error;
}

/** Returns the step that enters a phase. */
export function entering(phase: number, problem = ''): TakeoverStep['step'] {
  return { case: 'enter', enter: { phase, problem } };
}
