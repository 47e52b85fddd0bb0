import { StoreError } from '../../base/store-error.ts';
import { createFailure } from '../../config/usage-error.ts';
import { statusOf } from '../../etcd-client/status.ts';
import { sleep } from '../../io/timers.ts';
import type { InitialMember } from '../../member/config.ts';
import { relate } from '../../member/generation/relation.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { pending, waitFor } from '../host/wait.ts';
import { formatMember } from '../membership/steps.ts';
import { isEntryOf, type Peer, type Quorum, runs } from './decide.ts';
import { DECLARED_LIMITS } from './limits.ts';
import { asDeclared, clusterAt, findQuorum, including, type PeerIo, survey } from './peers.ts';

export interface ShrinkOptions {
  /** The members that stay. */
  readonly declared: readonly InitialMember[];
  /** All members that may be running. Without them, only the members that stay can name the others. */
  readonly former: readonly InitialMember[] | undefined;
  /** How long to wait for a member that stays to run. */
  readonly waitMs: number;
  readonly timeoutMs: number;
  readonly isDryRun: boolean;
  /** Whether to succeed if there is no quorum, and none of the undeclared members runs. */
  readonly skipsStopped: boolean;
  /** Whether to succeed although members are left that it cannot remove. */
  readonly isForced: boolean;
  readonly print: (line: string) => void;
}

/** The end of a round: the last line of a success, the reason to fail, or neither after a removal. */
interface Progress {
  readonly done?: string;
  readonly obstacle?: string;
  /** Set if waiting for the whole timeout is unlikely to help. */
  readonly patienceMs?: number | undefined;
}

/**
 * Removes the members that are not declared, one at a time. It succeeds if all members are known to be stopped, so that
 * it does not block the upgrade that starts or repairs a cluster. Errors: ExitError.
 */
export async function shrinkCluster(io: PeerIo, options: ShrinkOptions): Promise<void> {
  const shrink = new Shrink(io, options);
  let peers = await surveyUntilRunning(io, options);
  for (const startMs = io.clock.nowMs(); ; peers = await survey(io, options.declared)) {
    const { done, obstacle, patienceMs = options.timeoutMs } = await shrink.round(peers);
    if (done !== undefined) return options.print(done);
    if (obstacle === undefined) continue;
    if (io.clock.nowMs() - startMs >= Math.min(patienceMs, options.timeoutMs)) {
      if (options.isForced) return options.print(`continuing because of --force: ${obstacle}`);
      throw createFailure(`${obstacle}. To stop them nevertheless, add --force (in the chart, set forceReplicas)`);
    }
    await sleep(io.clock, DECLARED_LIMITS.roundMs);
  }
}

class Shrink {
  readonly #io: PeerIo;
  readonly #options: ShrinkOptions;
  /** The members, as those that stay have last listed them. */
  #listed: readonly Member[] = [];

  constructor(io: PeerIo, options: ShrinkOptions) {
    this.#io = io;
    this.#options = options;
  }

  async round(kept: readonly Peer[]): Promise<Progress> {
    const { declared, former = [], isDryRun, skipsStopped, isForced, print } = this.#options;
    const isKept = (member: Member): boolean =>
      declared.some(({ name, peerUrls }) => name === member.name || isEntryOf(member, peerUrls));
    const quorum = await findQuorum(this.#io, kept);
    const displaced = kept.find(({ status }) => status?.displacedId);
    const advice =
      displaced === undefined
        ? 'Start all members, including these, and try again'
        : `${displaced.name} has stopped for another cluster; see its log`;
    if (kept.some(knowsMembers)) this.#listed = quorum?.members ?? kept.flatMap(({ status }) => status?.members ?? []);
    const surplus = [...new Map(this.#listed.filter((each) => !isKept(each)).map((each) => [each.ID, each])).values()];
    const listed = surplus.map(asDeclared);
    const unlisted = including([...declared, ...listed], former).slice(declared.length + listed.length);
    const strays = (await survey(this.#io, unlisted)).flatMap((peer) => describeStray(peer, { kept, quorum }));
    const text = surplus.map(formatMember).join(', ');
    if (strays.length > 0) {
      const obstacle = `cannot remove the undeclared members: ${strays.join('; ')}. ${quorum === undefined ? advice : 'See their logs'}`;
      return {
        obstacle,
        patienceMs: isForced || this.#listed.length === 0 ? DECLARED_LIMITS.connectivityMs : undefined,
      };
    }
    if (this.#listed.length === 0) return this.#withoutCluster(kept);
    if (surplus.length === 0) return { done: 'the cluster has no undeclared member' };
    if (isDryRun) return { done: `would remove ${text}` };
    if (quorum === undefined && skipsStopped && (await survey(this.#io, listed)).every(isStopped))
      return { done: `skipped ${text}: they do not run, and the others have no quorum` };
    const cause = quorum === undefined ? NO_QUORUM : await removeOne(this.#io, { quorum, surplus, print });
    if (cause === undefined) return {};
    const obstacle = `cannot remove ${text}: ${cause}. ${advice}`;
    return { obstacle, patienceMs: isForced && quorum === undefined ? DECLARED_LIMITS.connectivityMs : undefined };
  }

  /**
   * Decides how to continue when no remaining member reports a cluster. One that does not respond is no obstacle if all
   * that leave are known to be stopped.
   */
  #withoutCluster(kept: readonly Peer[]): Progress {
    const details = kept.map(({ name, failure }) => `${name}: ${failure ?? 'it waits to start'}`).join('; ');
    const cannotAsk = `cannot ask the members (${details})`;
    if (kept.some(({ silence }) => silence === 'rejected'))
      return { obstacle: `${cannotAsk}: check the peer certificate`, patienceMs: 0 };
    const isUnknown = (peer: Peer): boolean =>
      runs(peer).match({ yes: () => false, no: () => false, unknown: Boolean });
    if (!kept.some(isUnknown)) return { done: `no declared member runs (${details})` };
    if (this.#options.former !== undefined) return { done: `${cannotAsk}, but no undeclared member runs` };
    return {
      obstacle: `${cannotAsk}: check the network, because they and others may be running`,
      patienceMs: DECLARED_LIMITS.connectivityMs,
    };
  }
}

const NO_QUORUM = 'no declared member has a quorum';

/** Returns why an undeclared member that the remaining ones do not list must not be stopped, if it must not. */
function describeStray(
  peer: Peer,
  { kept, quorum }: { readonly kept: readonly Peer[]; readonly quorum: Quorum | undefined },
): string | readonly never[] {
  const { name, observation } = peer;
  const own = kept.find(({ url }) => url === quorum?.url)?.observation;
  return runs(peer).match<string | readonly never[]>({
    yes: ({ memberId, leader }) => {
      if (memberId === 0n || observation === undefined) return [];
      if (own === undefined) return `${name} runs, and no member that stays is in a quorum with it`;
      return leader !== 0n && relate(own, observation) !== 'same' ? `${name} serves as another cluster` : [];
    },
    no: () => [],
    unknown: (reason) => (quorum === undefined ? `${name} may be running (${reason})` : []),
  });
}

const isStopped = (peer: Peer): boolean => runs(peer).match({ yes: () => false, no: () => true, unknown: () => false });

function surveyUntilRunning(io: PeerIo, { declared, waitMs }: ShrinkOptions): Promise<readonly Peer[]> {
  return waitFor({ clock: io.clock, timeoutMs: waitMs, pauseMs: DECLARED_LIMITS.roundMs }, async (isLast) => {
    const found = await survey(io, declared);
    // Members that are all empty have no cluster yet.
    return isLast || found.some(knowsMembers) || found.every(({ status }) => status?.isEmpty) ? found : pending();
  });
}

/** Removes one member, unless the store finds that this would endanger the quorum. Returns the obstacle, if any. */
async function removeOne(
  io: PeerIo,
  {
    quorum,
    surplus,
    print,
  }: Pick<ShrinkOptions, 'print'> & { readonly quorum: Quorum; readonly surplus: readonly Member[] },
): Promise<string | undefined> {
  const asked = await survey(io, quorum.members.map(asDeclared));
  const peerOf = ({ ID }: Member): Peer | undefined => asked.find(({ status }) => status?.memberId === ID);
  const leads = (member: Member): boolean => peerOf(member)?.status?.leader === member.ID;
  // A member that is down raises the quorum without voting, so it goes first.
  const leaving = surplus.find((member) => peerOf(member) === undefined) ?? surplus[0];
  const successor = quorum.members.find((each) => !each.isLearner && peerOf(each) && !surplus.some(isSame(each)));
  if (leaving === undefined || successor === undefined) return 'no declared member votes';
  try {
    const leader = leads(leaving) ? peerOf(leaving) : undefined;
    if (leader !== undefined) await clusterAt(io, leader.url).moveLeader({ targetID: successor.ID });
    await clusterAt(io, quorum.url).memberRemove({ ID: leaving.ID });
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (error.code === 'UNIMPLEMENTED') throw createFailure(`cannot remove ${formatMember(leaving)}: ${error.message}`);
    return error.code === 'UNHEALTHY' ? 'too few of the other members are running' : statusOf(error).text;
  }
  print(`removed ${formatMember(leaving)}`);
  return undefined;
}

const isSame =
  ({ ID }: Member) =>
  (other: Member): boolean =>
    other.ID === ID;

const knowsMembers = ({ status }: Peer): boolean => status !== undefined && status.members.length > 0;
