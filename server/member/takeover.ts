import { Cancellation } from '../../base/cancel.ts';
import { EXIT } from '../../config/usage-error.ts';
import type { Logger } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import type { Member } from '../../member/member.ts';
import { TakeoverPhase } from '../../proto/gen/command.ts';
import { closeEtcd, type Etcd } from '../../takeover/etcd.ts';
import { followEtcd } from '../../takeover/follow.ts';
import { TAKEOVER_LIMITS } from '../../takeover/limits.ts';
import type { Ending } from '../process/shutdown.ts';

/** A member's part in a takeover. */
export interface RunningTakeover {
  /** Settles if the member's settings do not fit its store. */
  readonly ended: Promise<Ending>;
  close(): Promise<void>;
}

/** Follows `etcd`, if there is one, until the switch. */
export function runTakeover(member: Member, etcd: Etcd | undefined, logger: Logger): RunningTakeover {
  const signal = new Cancellation();
  const followed =
    etcd &&
    followEtcd(member, { etcd, logger, signal }).then(async () => {
      // Forwarded writes still need their responses.
      await sleep(member.io.clock, member.times.requestTimeoutMs, signal);
      await closeEtcd(etcd);
    });
  return {
    ended: new Promise((resolve) => {
      void findMismatch(member, etcd, signal).then((reason) => reason && resolve({ code: EXIT.usage, reason }));
    }),
    close: async () => {
      signal.abort();
      await followed;
    },
  };
}

async function findMismatch(member: Member, etcd: Etcd | undefined, signal: Cancellation): Promise<string | undefined> {
  // The state on disk may be from before the switch, and a member that joins has none.
  for (let isCurrent = false; member.upstream.mayDecide && !isCurrent; ) {
    await sleep(member.io.clock, TAKEOVER_LIMITS.retryMs, signal);
    if (signal.aborted || !member.isRunning) return undefined;
    if (member.machine.takeover.phase === TakeoverPhase.NONE) continue;
    isCurrent = await member.readBarrier(member.deadline({ signal })).then(
      () => true,
      () => false,
    );
  }
  if (etcd === undefined && member.upstream.mayDecide)
    return 'this store still follows an etcd: start the member with --takeover-endpoints';
  if (etcd !== undefined && member.machine.takeover.phase === TakeoverPhase.NONE)
    return '--takeover-endpoints: this store is not a copy of an etcd; a takeover begins with an empty data directory';
  return undefined;
}
