/** Lets the last member with data continue alone, after a majority has lost its data. */

import type { Declaration } from '../../config/member/declared-options.ts';
import { DEFAULT_BUMP } from '../../config/snapshot-flags.ts';
import { sleep } from '../../io/timers.ts';
import { raiseRevision } from '../../member/clients/raise-revision.ts';
import { type Observation, observationOf, relate } from '../../member/generation/relation.ts';
import type { Member } from '../../member/member.ts';
import type { Member as Entry } from '../../proto/gen/etcd.ts';
import { waitFor } from '../host/wait.ts';
import { endlessRetries } from './after-start.ts';
import { isEntryOf, type Peer, runs } from './decide.ts';
import { describeJoining, describeOtherCluster } from './displacement.ts';
import { DECLARED_LIMITS } from './limits.ts';
import { asDeclared, including, survey } from './peers.ts';

interface RecoveryWatch {
  /** Returns undefined if the declaration cannot be read. */
  readonly declaration: () => Declaration | undefined;
  /** Called repeatedly while the quorum cannot return by itself. */
  readonly advise: (text: string) => void;
}

/** A member without a leader, and the other declared members and voters. */
interface Outage {
  readonly own: Observation;
  readonly declared: readonly Peer[];
  readonly undeclared: readonly Peer[];
}

/**
 * Returns true once the declaration asks this member to continue alone, all other declared members are empty, and no
 * other voter responds with data. Returns false when the member stops. The request names the member's revision, so it
 * cannot apply a second time.
 */
export async function awaitRecovery(member: Member, { declaration, advise }: RecoveryWatch): Promise<boolean> {
  const { io, name, keeper } = member;
  const isLeaderless = (): boolean => member.isRunning && member.leader === 0n && member.raftStatus().term > 1;
  for (; member.isRunning; await sleep(io.clock, DECLARED_LIMITS.quorumMs)) {
    const declared = isLeaderless() ? declaration() : undefined;
    if (declared === undefined || !declared.members.some((each) => each.name === name)) continue;
    const others = declared.members.filter((each) => each.name !== name);
    const voters = member.machine.members().filter(({ ID, isLearner }) => !isLearner && ID !== member.id);
    const peers = await survey(io, including(others, voters.map(asDeclared)));
    const own = observationOf(keeper.status, io.clock.wallMs());
    if (own === undefined || !isLeaderless()) continue;
    const outage = { own, declared: peers.slice(0, others.length), undeclared: peers.slice(others.length) };
    if (mayRegainQuorum(outage)) continue;
    const { revision } = member.machine;
    const { recoverAt } = declared;
    if (findObstacles(outage).length === 0 && recoverAt === revision) return true;
    advise(describeOutage(outage, { name, revision, recoverAt }));
  }
  return false;
}

/**
 * Reports whether enough voters may return for a quorum. A declared voter that does not respond is expected back. One
 * whose data is damaged or replaced can never vote.
 */
function mayRegainQuorum({ own, declared, undeclared }: Outage): boolean {
  const { members, memberId } = own.status;
  const mayVote = (peer: Peer): boolean =>
    runs(peer).match({
      yes: () => peer.observation !== undefined && relate(own, peer.observation) === 'same',
      no: () => declared.includes(peer),
      unknown: () => declared.includes(peer),
    });
  const able = [...declared, ...undeclared].filter(mayVote);
  const urls = able.flatMap(({ url }) => url.split(','));
  // A voter that is declared with a new peer URL still has its data.
  const isAble = (voter: Entry): boolean => isEntryOf(voter, urls) || able.some(({ name }) => name === voter.name);
  const voters = members.filter(({ isLearner }) => !isLearner);
  return 2 * voters.filter((voter) => voter.ID === memberId || isAble(voter)).length > voters.length;
}

/** Returns the members that must be empty before this one continues alone. */
const findObstacles = ({ declared, undeclared }: Outage): readonly Peer[] => [
  ...declared.filter(({ status }) => status?.isEmpty !== true),
  ...undeclared.filter(({ status }) => status?.isEmpty === false),
];

function describeOutage(
  outage: Outage,
  {
    name,
    revision,
    recoverAt,
  }: { readonly name: string; readonly revision: number; readonly recoverAt: number | undefined },
): string {
  const { own, declared, undeclared } = outage;
  const obstacles = findObstacles(outage).map((peer) => peer.name);
  const first = obstacles.length === 0 ? '' : `start ${obstacles.join(', ')} with empty volumes, and `;
  const given = recoverAt !== undefined && recoverAt !== revision ? ` instead of ${recoverAt}` : '';
  const recover = `${first}set recover-at to ${revision}${given} to continue with the data of ${name}, which gives up all writes that only other members have`;
  const foreign = [...declared, ...undeclared].find(
    ({ observation }) =>
      observation !== undefined && observation.status.leader !== 0n && relate(own, observation) !== 'same',
  )?.observation;
  if (foreign !== undefined)
    return `${describeOtherCluster({ own, foreign })}. ${describeJoining(own, foreign)}. Or else ${recover}`;
  const absent = undeclared.flatMap((peer) =>
    runs(peer).match<string | readonly never[]>({
      yes: () => [],
      no: () => `${peer.name} is stopped`,
      unknown: () => `${peer.name} does not respond, and may be running`,
    }),
  );
  const cause =
    absent.length === 0
      ? 'a majority of the voters has lost its data: restore the archive'
      : `voters that are not declared may still have their data (${absent.join('; ')}): declare and start them again. If their data is lost, restore the archive`;
  return `${cause}, or else ${recover}`;
}

/** Raises the revision of a recovered member above those that the lost members may have reached. */
export async function finishRecovery(member: Member, recoverAt: number | undefined): Promise<void> {
  if (recoverAt === undefined || member.otherMembers().length > 0) return;
  const revision = recoverAt + Number(DEFAULT_BUMP);
  if (member.machine.revision < recoverAt || member.machine.revision >= revision) return;
  await waitFor(
    endlessRetries(member),
    async () => member.isRunning && raiseRevision(member, { revision, ifBelow: revision }),
  );
}
