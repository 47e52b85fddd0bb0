import type { Filter } from '../../apiserver/filters/exchange.ts';
import type { MemberState } from '../../chaos/inject/child-channel.ts';
import { INJECT_LIMITS } from '../../chaos/inject/limits.ts';
import type { Logger } from '../../io/interfaces.ts';
import { freeDiskBytes } from '../../io/node/free-space.ts';
import type { MemberIo } from '../../member/member-io.ts';
import type { RunningMember } from '../run/member.ts';
import { TAKES_FAULTS } from '../run/shutdown.ts';

const takesFaults = (): boolean => process.env[TAKES_FAULTS] === '1' && process.send !== undefined;

/** Returns the interceptor of a supervised API server, or undefined if faults are not allowed. */
export async function supervisedInterceptor(): Promise<Filter | undefined> {
  if (!takesFaults()) return undefined;
  const { linkToSupervisor } = await import('../../chaos/inject/child-channel.ts');
  const { apiInterceptor } = await import('../../chaos/inject/api-interceptor.ts');
  return apiInterceptor(linkToSupervisor());
}

/** Starts a member. If faults are allowed, its supervisor can fill its disk and open endpoints for users. */
export async function supervisedMember(
  start: (io: Partial<MemberIo>) => Promise<RunningMember>,
  logger: Logger,
): Promise<RunningMember> {
  if (!takesFaults()) return start({});
  const { linkToSupervisor } = await import('../../chaos/inject/child-channel.ts');
  const { etcdInterceptor } = await import('../../chaos/inject/etcd-interceptor.ts');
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
