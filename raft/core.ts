import type { Index, MemberId, Term } from '../base/brand.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { Prng } from '../base/prng.ts';
import { LeaderTimeout } from './leader-timeout.ts';
import { RaftLog } from './log.ts';
import type { Configuration } from './membership.ts';
import { configurationOf, isVoter } from './membership.ts';
import { Outbox } from './outbox.ts';
import type { Progress } from './progress.ts';
import { ForwardedReads, ReadRounds } from './read-index.ts';
import type { SnapshotReceiver } from './snapshot.ts';
import type { HardState, Message, RaftOptions, RaftState, Role } from './types.ts';

/** A message without sender and term, which `send` fills in. */
export type Outgoing = Message extends infer M ? (M extends Message ? Omit<M, 'from' | 'term'> : never) : never;

/** The state that only a leader has. */
export interface Leadership {
  /** Progress of every member of the configuration, including this one, in ascending order of id. */
  readonly progress: Map<MemberId, Progress>;
  /** No membership change may be proposed before this index is applied. */
  pendingConfIndex: Index;
  /** The target of a leadership transfer, or NO_MEMBER. */
  transferee: MemberId;
  /** Whether read rounds are sent to all voters, to find the fastest quorum. */
  readRace: boolean;
  /** The newest read round at the time of the last check for late rounds. */
  readsSeen: number;
}

/** Evidence that the leader of the current term is gone (see leader-loss.ts). */
export interface LeaderLoss {
  readonly leader: MemberId;
  /** The value of `electionElapsed` when the evidence arrived, and the ticks since then. */
  readonly electionElapsed: number;
  ticks: number;
}

/** The state that all roles of a member share. Each role is a set of functions over this state. */
export class Core {
  readonly options: RaftOptions;
  readonly id: MemberId;
  readonly log: RaftLog;
  readonly outbox = new Outbox();
  readonly reads = new ReadRounds();
  readonly forwardedReads: ForwardedReads;
  readonly leaderTimeout: LeaderTimeout;
  readonly #prng: Prng;

  term: Term;
  vote: MemberId;
  role: Role = 'follower';
  leader: MemberId = NO_MEMBER;
  configuration: Configuration;
  /** Set exactly while `role` is 'leader'. */
  leadership: Leadership | undefined;
  /** Votes received in the current campaign. */
  readonly votes = new Map<MemberId, boolean>();
  receiver: SnapshotReceiver | undefined;
  /** Set only while `leader` is NO_MEMBER. */
  leaderLoss: LeaderLoss | undefined;
  /** Whether the current pre-vote is the first since the leader timed out. */
  isFirstPreVote = false;

  /** Ticks since the last message from the leader or, on the leader, since the last quorum check. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  /** The random timeout of a member that has no leader, or uses no pre-votes. */
  electionTimeout = 0;

  constructor(options: RaftOptions, state: RaftState) {
    this.options = options;
    this.id = options.id;
    const { hardState, snapshot } = state;
    this.log = new RaftLog(snapshot, state.entries, { commit: hardState.commit, applied: state.applied });
    this.term = hardState.term;
    this.vote = hardState.vote;
    this.configuration = configurationOf(state.conf ?? snapshot.conf);
    this.forwardedReads = new ForwardedReads(options.electionTicks);
    this.leaderTimeout = new LeaderTimeout(options);
    // Mix in the id: members often share a seed, but their election timeouts must differ.
    this.#prng = new Prng((options.seed ^ Number(BigInt.asUintN(32, options.id * 0x9e3779b1n))) >>> 0);
    this.resetTimers();
  }

  hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.commit };
  }

  /** Sends a message in the current term without waiting for this Ready to be persisted. */
  send(message: Outgoing): void {
    this.outbox.messages.push(this.#signed(message));
  }

  /** Sends a message in the current term after this Ready is persisted. */
  sendAfterPersist(message: Outgoing): void {
    this.outbox.messagesAfterPersist.push(this.#signed(message));
  }

  /**
   * Fills in the sender and term in place, so the caller must pass a fresh object. A copy would dominate the cost of a
   * heartbeat.
   */
  #signed(message: Outgoing): Message {
    const signed: Outgoing & { from?: MemberId; term?: Term } = message;
    signed.from = this.id;
    signed.term = this.term;
    return signed as Message;
  }

  /** Reports whether this member may campaign: it is a voter and has no snapshot waiting to be installed. */
  isPromotable(): boolean {
    return isVoter(this.configuration, this.id) && !this.log.isInstalling;
  }

  /**
   * Reports whether the leader was heard from so recently that an election would only disrupt it (Raft thesis §6.4.1).
   */
  hasLeaderLease(): boolean {
    const { checkQuorum, preVote, electionTicks } = this.options;
    const leaseTicks = preVote ? this.leaderTimeout.ticks : electionTicks;
    return checkQuorum && this.leader !== NO_MEMBER && this.electionElapsed < leaseTicks;
  }

  becomeFollower(term: Term, leader: MemberId): void {
    this.enterTerm(term);
    this.role = 'follower';
    this.setLeader(leader);
  }

  /** Resets the state of the previous role. Called on every role change; a new term also clears the vote. */
  enterTerm(term: Term): void {
    if (term !== this.term) {
      this.term = term;
      this.vote = NO_MEMBER;
      this.receiver = undefined;
      this.leaderLoss = undefined;
    }
    this.votes.clear();
    this.isFirstPreVote = false;
    this.resetTimers();
    if (this.leadership === undefined) return;
    this.leadership = undefined;
    for (const read of this.reads.drain()) this.refuseRead(read.from, read.context);
  }

  /** Sets the leader and drops the reads forwarded to the previous one, which will never be answered. */
  setLeader(leader: MemberId): void {
    if (leader === this.leader) return;
    this.leader = leader;
    if (leader !== NO_MEMBER) this.leaderLoss = undefined;
    this.outbox.readsDropped.push(...this.forwardedReads.drain());
  }

  refuseRead(from: MemberId, context: bigint): void {
    if (from === this.id) this.outbox.readsDropped.push(context);
    else this.send({ type: 'read-index-response', to: from, context, index: 0 as Index, rejected: true });
  }

  resetTimers(): void {
    const { electionTicks } = this.options;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.electionTimeout = this.#prng.between(electionTicks, 2 * electionTicks - 1);
  }
}
