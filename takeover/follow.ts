import { OutOfStep } from '../backup/mirror.ts';
import type { CancelSignal } from '../base/cancel.ts';
import { messageOf } from '../base/error-message.ts';
import type { Logger } from '../io/interfaces.ts';
import { sleep } from '../io/timers.ts';
import type { Member } from '../member/member.ts';
import { TakeoverPhase } from '../proto/gen/command.ts';
import { Epoch } from './epoch.ts';
import { type Etcd, reachMember } from './etcd.ts';
import { liftOldFences } from './fence.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { commitStep, entering } from './steps.ts';

interface FollowOptions {
  readonly etcd: Etcd;
  readonly logger: Logger;
  readonly signal: CancelSignal;
}

/** Makes a member forward to etcd, and runs epochs while it leads. Resolves after the switch, or when it stops. */
export async function followEtcd(member: Member, options: FollowOptions): Promise<void> {
  const { etcd, logger, signal } = options;
  const { clock } = member.io;
  member.upstream.etcd = etcd.cluster;
  let problem = '';
  while (member.upstream.mayDecide && member.isRunning && !signal.aborted) {
    // Watchers must not wait for events that will never come.
    if (member.machine.takeover.phase === TakeoverPhase.FAILED) member.watches.stop();
    if (!member.isLeader) {
      problem = '';
      await sleep(clock, TAKEOVER_LIMITS.pollMs, signal);
      continue;
    }
    const nextMs = clock.nowMs() + TAKEOVER_LIMITS.retryMs;
    const previous = problem;
    problem = await runEpoch(member, problem, options).then(() => '', messageOf);
    if (problem !== '' && problem !== previous && !signal.aborted) logger.warn({ problem }, 'cannot follow etcd');
    // An interrupted switch is undone at once.
    if (member.machine.takeover.phase !== TakeoverPhase.SWITCHING) await sleep(clock, nextMs - clock.nowMs(), signal);
    else await sleep(clock, TAKEOVER_LIMITS.pollMs, signal);
  }
  if (member.machine.takeover.phase === TakeoverPhase.SWITCHED) logger.info({}, 'the store has taken over from etcd');
}

/** Ends the previous epoch, which undoes its switch unless that is committed, and runs the next one. */
async function runEpoch(member: Member, problem: string, { etcd, signal }: FollowOptions): Promise<void> {
  await member.readBarrier(member.deadline({ signal }));
  if (!member.upstream.mayDecide) return;
  const before = member.machine.takeover;
  const hasFailed = before.phase === TakeoverPhase.FAILED;
  const phase = before.phase === TakeoverPhase.ABANDONED ? before.phase : TakeoverPhase.VERIFYING;
  if (!hasFailed) await commitStep(member, { epoch: before.epoch, step: entering(phase, problem) }, signal);
  const kv = await reachMember(etcd).catch(async (error: unknown) => {
    // Only after a second failure, so that the status has shown the first.
    if (problem !== '') await passLeadership(member, signal);
    throw error;
  });
  await liftOldFences(kv, member, { timeoutMs: TAKEOVER_LIMITS.callMs, signal });
  if (hasFailed) throw new OutOfStep(before.problem);
  const epoch = before.epoch + 1;
  try {
    await new Epoch(member, kv, epoch).run(signal);
  } catch (error) {
    if (error instanceof OutOfStep)
      await commitStep(member, { epoch, step: entering(TakeoverPhase.FAILED, error.message) }, signal);
    throw error;
  }
}

/** Lets another voter try, because only this one may be cut off from etcd. */
async function passLeadership(member: Member, signal: CancelSignal): Promise<void> {
  const others = member.machine.conf().voters.filter((id) => id !== member.id);
  if (others.length === 0) return;
  await sleep(member.io.clock, TAKEOVER_LIMITS.retryMs, signal);
  await member.moveLeader(member.io.random.pick(others), member.deadline({ signal })).catch(() => undefined);
}
