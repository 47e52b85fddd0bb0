import { StoreError } from '../base/store-error.ts';
import type { CallOptions } from '../etcd-client/kv-client.ts';
import { Access } from '../member/auth/access.ts';
import type { Member } from '../member/member.ts';
import { TakeoverPhase, type TakeoverRequest, type TakeoverResponse } from '../proto/gen/command.ts';
import { checkRoot } from '../storage/auth/authorize.ts';
import { canEnter } from '../storage/machine/commands/takeover.ts';
import { liftOldFences } from './fence.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { entering } from './steps.ts';

const REQUESTABLE: readonly number[] = [TakeoverPhase.NONE, TakeoverPhase.SWITCHING, TakeoverPhase.ABANDONED];

/** Serves an operator's request on any voter. It requires the root role. Errors: StoreError. */
export async function serveRequest(
  member: Member,
  { phase }: TakeoverRequest,
  options?: CallOptions,
): Promise<TakeoverResponse> {
  if (!REQUESTABLE.includes(phase)) throw new StoreError('UNKNOWN', `the phase ${phase} cannot be requested`);
  const deadline = member.deadline(options);
  await member.readBarrier(deadline);
  await new Access(member, { isOwn: false }).authorize(options, checkRoot);
  for (let now = member.machine.takeover; now.phase !== phase && canEnter(now, phase); now = member.machine.takeover)
    await member.propose({ case: 'takeover', takeover: { epoch: now.epoch, step: entering(phase) } }, deadline);
  const { etcd, mayDecide } = member.upstream;
  if (phase === TakeoverPhase.ABANDONED && mayDecide && etcd !== undefined)
    await liftOldFences(etcd, member, { timeoutMs: TAKEOVER_LIMITS.callMs });
  return { state: member.machine.takeover, revision: member.machine.revision };
}
