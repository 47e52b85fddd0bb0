import { linkToSupervisor, type MemberState } from '../../fault-injection/child-channel.ts';
import { etcdInterceptor } from '../../fault-injection/etcd-interceptor.ts';
import { INJECT_LIMITS } from '../../fault-injection/limits.ts';
import type { Logger } from '../../io/interfaces.ts';
import { freeDiskBytes } from '../../io/node/free-space.ts';
import type { MemberIo } from '../../member/member-io.ts';
import type { RunningMember } from '../../server/member/run.ts';
import { takesFaults } from '../../server/process/shutdown.ts';

/** Starts a member. If faults are allowed, its supervisor can fill its disk and open endpoints for users. */
export async function supervisedMember(
  start: (io: Partial<MemberIo>) => Promise<RunningMember>,
  logger: Logger,
): Promise<RunningMember> {
  if (!takesFaults()) return start({});
  let isDiskFull = false;
  const member = await start({
    freeDiskBytes: async (path) => (isDiskFull ? INJECT_LIMITS.fullDiskBytes : freeDiskBytes(path)),
  });
  const served = new Set<string>();
  const link = linkToSupervisor((state: MemberState) => {
    isDiskFull = state.isDiskFull;
    for (const { user, url } of state.users.filter((each) => !served.has(each.user))) {
      served.add(user);
      member
        .serveAlso(url, etcdInterceptor(link, user))
        .catch((error: unknown) => logger.error({ err: error, url }, "cannot serve a user's endpoint"));
    }
  });
  return member;
}
