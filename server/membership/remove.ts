import { createFailure } from '../../config/usage-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { CALL } from '../host/limits.ts';
import { hostOf } from '../host/url.ts';
import { using } from '../host/wait.ts';
import { explainErrors } from '../process/explain.ts';
import { removeById } from './changes.ts';
import { formatMember, leaderAsSeenBy, transferLeadership } from './steps.ts';

export interface RemoveOptions {
  readonly clock: Clock;
  readonly endpoints: readonly string[];
  readonly connect: (...urls: readonly string[]) => KvClient;
  /** The member's name, hexadecimal id or address. */
  readonly which: string;
  readonly isDryRun: boolean;
  readonly print: (line: string) => void;
}

const RECOVERY = 'If a majority is lost for good, stop one survivor and run keelson cluster recover on it';

/**
 * Removes a member, dead or alive, unless the remaining ones would have no quorum. A leader hands over first.
 * Errors: ExitError.
 */
export async function removeMember(options: RemoveOptions): Promise<void> {
  const { connect, clock, which, print } = options;
  // One member's list is enough to explain a lost quorum; the store checks the change again.
  const { members } = await using(connect(...options.endpoints), (cluster) =>
    explainErrors(
      cluster.memberList({ linearizable: true }, CALL).catch(() => cluster.memberList({ linearizable: false }, CALL)),
      'cannot list the members',
    ),
  );
  const leaving = findMember(members, which);
  const leaders = new Map(
    await Promise.all(members.map(async (each) => [each, await leaderAsSeenBy(options, each, members)] as const)),
  );
  const voters = members.filter(({ isLearner }) => !isLearner);
  const staying = voters.filter((member) => member !== leaving);
  const alive = staying.filter((member) => leaders.get(member) !== undefined);
  const unreachable = voters.filter((member) => leaders.get(member) === undefined);
  const down = `no response from ${unreachable.map(formatMember).join(', ')}`;
  if (staying.length === 0) throw createFailure(`${formatMember(leaving)} is the only voter and cannot be removed`);
  if (2 * unreachable.length >= voters.length) throw createFailure(`the cluster has no quorum: ${down}. ${RECOVERY}`);
  if (2 * alive.length <= staying.length)
    throw createFailure(`without ${formatMember(leaving)} the cluster would have no quorum: ${down}. Nothing was done`);
  const rest = staying.map(({ name }) => name).join(', ');
  if (options.isDryRun) return print(`would remove ${formatMember(leaving)}; the voters would be ${rest}`);
  if (leaders.get(leaving) === leaving.ID) await transferLeadership(options, leaving, alive[0]?.ID ?? 0n);
  await using(connect(...alive.flatMap(({ clientURLs }) => clientURLs)), (cluster) =>
    explainErrors(removeById({ cluster, clock }, leaving.ID), `cannot remove ${formatMember(leaving)}`),
  );
  print(`removed ${formatMember(leaving)}; the voters are ${rest}`);
}

function findMember(members: readonly Member[], which: string): Member {
  const named = members.filter(({ ID, name }) => name === which || ID.toString(16) === which.toLowerCase());
  const [found, second] =
    named.length > 0 ? named : members.filter(({ peerURLs }) => peerURLs.map(hostOf).includes(which));
  const all = members.map(formatMember).join(', ');
  if (found === undefined) throw createFailure(`there is no member ${which}; there are ${all}`);
  if (second !== undefined) throw createFailure(`several members match ${which}; give the id of one of ${all}`);
  return found;
}
