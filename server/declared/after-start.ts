/** What a declared member does by itself once it runs. Each function repeats its attempts until the member stops. */

import type { Logger } from '../../io/interfaces.ts';
import type { Member } from '../../member/member.ts';
import { pending, storeRetries, type Wait, waitFor } from '../host/wait.ts';
import { DECLARED_LIMITS } from './limits.ts';
import { ensureRootUser } from './root-user.ts';

/** Asks the leader to promote this member if it is a learner. The leader agrees once it has caught up. */
export async function becomeVoter(member: Member, logger: Logger): Promise<void> {
  if (!member.isLearner) return;
  const promotion = { case: 'memberPromote', memberPromote: { ID: member.id } } as const;
  await waitFor(endlessRetries(member), async () => {
    if (!member.isRunning) return false;
    if (member.isLearner) await member.ask(member.leader, promotion, member.times.requestTimeoutMs);
    return !member.isLearner || pending();
  });
  if (member.isRunning) logger.info({}, 'this member has caught up, and votes');
}

/** Brings the user root up to date, and enables authentication. */
export async function applyRootPassword(member: Member, password: string, logger: Logger): Promise<void> {
  const ensure = () => member.isRunning && ensureRootUser(member, password);
  if (await waitFor(endlessRetries(member), ensure)) logger.info({}, 'applied --root-password-file');
}

/** Returns a wait that repeats an attempt after any StoreError. The attempt must end it when the member stops. */
export const endlessRetries = ({ io }: Member): Wait => ({
  ...storeRetries(io.clock),
  timeoutMs: Number.POSITIVE_INFINITY,
  pauseMs: DECLARED_LIMITS.roundMs,
});
