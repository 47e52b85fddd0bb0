/**
 * Decides whether a member obeys a peer that reports its removal. A peer that has forced a new cluster reports the same
 * as one that has applied a committed removal, although a majority may still run without it.
 */

import { type MemberId, NO_MEMBER } from '../../base/brand.ts';
import { voteResult } from '../../raft/quorum.ts';
import type { Message } from '../../raft/types.ts';
import { pause } from '../clients/deadline.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { hasSeceded, markSeceded } from '../start/removed.ts';

interface Handlers {
  readonly onRemoved: () => void;
  /** Called once for a peer whose report the member rejects. */
  readonly onSeceded: (peer: MemberId) => void;
}

type Verdict = 'removed' | 'seceded' | 'undecided';

const ELECTIONS: ReadonlySet<Message['type']> = new Set(['pre-vote', 'pre-vote-response', 'vote', 'vote-response']);

export class RemovalReports {
  readonly #member: LocalMember;
  readonly #handlers: Handlers;
  readonly #reports = new Map<MemberId, Verdict | 'judging'>();
  /** The reporters because of which the member takes part in no election. */
  readonly #abstainsFor = new Set<MemberId>();
  /** The time in which the member has had a leader, apart from elections. */
  #period: { readonly sinceMs: number; lastMs: number } | undefined;

  constructor(member: LocalMember, handlers: Handlers) {
    this.#member = member;
    this.#handlers = handlers;
  }

  /** The peers that run as another cluster. */
  get seceded(): readonly MemberId[] {
    return [...this.#reports].flatMap(([peer, verdict]) => (verdict === 'seceded' ? peer : []));
  }

  /** Reports whether a message must be dropped, so that a majority that returns does not become a second cluster. */
  drops({ type }: Message): boolean {
    return this.#abstainsFor.size > 0 && ELECTIONS.has(type);
  }

  tick(): void {
    const { io, times, leader } = this.#member;
    const nowMs = io.clock.nowMs();
    const longestGapMs = MEMBER_LIMITS.interruptionElections * times.electionMs;
    if (this.#period !== undefined && nowMs - this.#period.lastMs > longestGapMs) this.#period = undefined;
    if (leader === NO_MEMBER) return;
    this.#period ??= { sinceMs: nowMs, lastMs: nowMs };
    this.#period.lastMs = nowMs;
  }

  /** Called when a peer has accepted a connection, which withdraws its report. */
  connected(peer: MemberId): void {
    if (this.#reports.get(peer) !== 'judging') this.#reports.delete(peer);
  }

  /** Called for each connection that a peer rejects because this member was removed. */
  reported(peer: MemberId): void {
    if ((this.#reports.get(peer) ?? 'undecided') !== 'undecided') return;
    this.#reports.set(peer, 'judging');
    void this.#judge(peer)
      .catch((): Verdict => 'undecided')
      .then((verdict) => {
        if (!this.#member.isRunning) return;
        this.#reports.set(peer, verdict);
        if (verdict === 'removed') return this.#handlers.onRemoved();
        this.#abstainsFor.delete(peer);
        if (verdict === 'seceded') this.#handlers.onSeceded(peer);
      });
  }

  async #judge(peer: MemberId): Promise<Verdict> {
    const { config, machine } = this.#member;
    if (!this.#canHaveQuorum()) return 'removed';
    if (config.isOtherCluster === undefined) return this.#judgeByQuorum(peer);
    const clientUrls = machine.members().find(({ ID }) => ID === peer)?.clientURLs ?? [];
    if (clientUrls.length > 0 && (await config.isOtherCluster(clientUrls))) return 'seceded';
    return (await this.#confirmQuorum()) ? 'seceded' : 'removed';
  }

  /** Reports whether a quorum is left without the reporters. A member that has no state yet belongs to none. */
  #canHaveQuorum(): boolean {
    const { voters, votersOutgoing } = this.#member.machine.conf();
    const rejections = new Map([...this.#reports.keys()].map((peer) => [peer, false]));
    const conf = { voters: new Set(voters), outgoing: new Set(votersOutgoing) };
    return voters.length > 0 && voteResult(conf, rejections) !== 'lost';
  }

  /** A cluster that was running continues, also after later restarts. One that was down or split does not resume. */
  async #judgeByQuorum(peer: MemberId): Promise<Verdict> {
    const member = this.#member;
    const { io, config, times } = member;
    this.tick();
    const wasRunning = this.#period !== undefined && io.clock.nowMs() - this.#period.sinceMs >= times.electionMs;
    if (!wasRunning) this.#abstainsFor.add(peer);
    if (await hasSeceded(io.disk, config.dataDir, peer)) return 'seceded';
    // Members that start together can finish an election before the report arrives. That leader stops first.
    if (!wasRunning && member.isLeader) return 'removed';
    if (!wasRunning) await pause(io.clock, 2 * times.electionMs);
    if (!(await this.#confirmQuorum())) return 'removed';
    await markSeceded(io.disk, config.dataDir, peer);
    return 'seceded';
  }

  /** A linearizable read disproves the report, because it waits until all committed removals are applied. */
  async #confirmQuorum(): Promise<boolean> {
    const member = this.#member;
    do {
      try {
        await member.readBarrier(member.deadline());
        return !member.machine.isMemberRemoved(member.id);
      } catch {
        await pause(member.io.clock, member.times.tickMs);
      }
    } while (this.#period !== undefined && member.isRunning);
    return false;
  }
}
