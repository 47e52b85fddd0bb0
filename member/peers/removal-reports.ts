/**
 * Decides whether a member obeys a peer that reports its removal. A peer that has forced a new cluster reports the same
 * as one that has applied a committed removal, although a majority may still run without it. Its generation
 * distinguishes the two.
 */

import type { MemberId } from '../../base/brand.ts';
import type { PeerHello } from '../../proto/gen/peer.ts';
import { voteResult } from '../../raft/quorum.ts';
import type { Message } from '../../raft/types.ts';
import { pause } from '../clients/deadline.ts';
import { generationFromWire } from '../generation/generation.ts';
import type { GenerationKeeper } from '../generation/keeper.ts';
import type { LocalMember } from '../local-member.ts';
import { hasSplitOff, markSplitOff } from '../start/removed.ts';

interface Parts {
  readonly keeper: GenerationKeeper;
  readonly onRemoved: () => void;
  /** Called once for a peer whose report the member rejects. */
  readonly onSplitOff: (peer: MemberId) => void;
}

type Verdict = 'removed' | 'split-off' | 'undecided';

/** The cluster that a peer has forced. It has no ID if the peer has forced none, or did so before 0.7.0 recorded it. */
interface Fork {
  readonly id: bigint | undefined;
  readonly beganMs: number;
}

const ELECTIONS: ReadonlySet<Message['type']> = new Set(['pre-vote', 'pre-vote-response', 'vote', 'vote-response']);

export class RemovalReports {
  readonly #member: LocalMember;
  readonly #parts: Parts;
  readonly #reports = new Map<MemberId, Verdict | 'judging'>();
  /** The reporters because of which the member takes part in no election. */
  readonly #abstainsFor = new Set<MemberId>();

  constructor(member: LocalMember, parts: Parts) {
    this.#member = member;
    this.#parts = parts;
  }

  /** The peers that run as another cluster. */
  get splitOff(): readonly MemberId[] {
    return [...this.#reports].flatMap(([peer, verdict]) => (verdict === 'split-off' ? peer : []));
  }

  /** Reports whether a message must be dropped, so that a majority that returns does not become a second cluster. */
  drops({ type }: Message): boolean {
    return this.#abstainsFor.size > 0 && ELECTIONS.has(type);
  }

  /** Called when a peer has accepted a connection, which withdraws its report. */
  connected(peer: MemberId): void {
    if (this.#reports.get(peer) !== 'judging') this.#reports.delete(peer);
  }

  /** Called for each connection that a peer rejects because this member was removed. */
  reported(peer: MemberId, hello: PeerHello): void {
    if ((this.#reports.get(peer) ?? 'undecided') !== 'undecided') return;
    this.#reports.set(peer, 'judging');
    void this.#judge(peer, this.#forkIn(hello))
      .catch((): Verdict => 'undecided')
      .then((verdict) => {
        if (!this.#member.isRunning) return;
        this.#reports.set(peer, verdict);
        if (verdict === 'removed') return this.#parts.onRemoved();
        this.#abstainsFor.delete(peer);
        if (verdict === 'split-off') this.#parts.onSplitOff(peer);
      });
  }

  #forkIn({ generation }: PeerHello): Fork {
    const { io, times } = this.#member;
    const { forks, beganMs } = generationFromWire(generation, io.clock.wallMs());
    const id = forks.at(-1)?.id;
    const isKnown = id === undefined || this.#parts.keeper.generation.forks.some((fork) => fork.id === id);
    return isKnown ? { id: undefined, beganMs: io.clock.wallMs() - times.electionMs } : { id, beganMs };
  }

  async #judge(peer: MemberId, fork: Fork): Promise<Verdict> {
    const { config, machine } = this.#member;
    if (config.isOtherCluster === undefined) {
      if (this.#canHaveQuorum() && (await this.#continuesBeside(peer, fork))) return 'split-off';
      // A removed member would rejoin by itself. This one keeps its data, and its supervisor stops it.
      return fork.id !== undefined && config.isDeclared === true ? 'undecided' : 'removed';
    }
    if (!this.#canHaveQuorum()) return 'removed';
    const clientUrls = machine.members().find(({ ID }) => ID === peer)?.clientURLs ?? [];
    if (clientUrls.length > 0 && (await config.isOtherCluster(clientUrls))) return 'split-off';
    return (await this.#parts.keeper.confirmQuorum()) ? 'split-off' : 'removed';
  }

  /** Reports whether a quorum is left without the reporters. A member that has no state yet belongs to none. */
  #canHaveQuorum(): boolean {
    const { voters, votersOutgoing } = this.#member.machine.conf();
    const rejections = new Map([...this.#reports.keys()].map((peer) => [peer, false]));
    const conf = { voters: new Set(voters), outgoing: new Set(votersOutgoing) };
    return voters.length > 0 && voteResult(conf, rejections) !== 'lost';
  }

  /**
   * Reports whether this cluster continues although a peer has forced a new one. It continues if it was running at that
   * time, also after later restarts. If it was down or had no quorum, it does not.
   */
  async #continuesBeside(peer: MemberId, { id, beganMs }: Fork): Promise<boolean> {
    const member = this.#member;
    const { io, config, times } = member;
    const { keeper } = this.#parts;
    const hasOutlived = (): boolean => id !== undefined && keeper.generation.outlived.includes(id);
    const mustStop = (): boolean => !hasOutlived() && keeper.judge(beganMs) === 'stop';
    const wasRunning = !mustStop();
    if (!wasRunning) this.#abstainsFor.add(peer);
    if (hasOutlived() || (await hasSplitOff(io.disk, config.dataDir, peer))) return true;
    // Members that start together can finish an election before the report arrives. That leader stops first.
    if (!wasRunning && member.isLeader) return false;
    // The peers of a member that has just started may know better.
    if (!wasRunning) await pause(io.clock, 2 * times.electionMs);
    if ((id !== undefined && mustStop()) || !(await keeper.confirmQuorum())) return false;
    if (id !== undefined) await keeper.outlive(id);
    await markSplitOff(io.disk, config.dataDir, peer);
    return true;
  }
}
