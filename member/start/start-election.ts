import { type MemberId, NO_MEMBER } from '../../base/brand.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { RaftStatus } from '../../raft/types.ts';
import { MEMBER_LIMITS } from '../limits.ts';

export interface StartElectionOptions {
  readonly clock: Clock;
  readonly status: () => RaftStatus;
  /** Reports whether messages can currently be sent to `member`. */
  readonly isConnected: (member: MemberId) => boolean;
  readonly campaign: () => void;
  /** Ticks to wait for a message from an existing leader. 0 while founding a cluster, which has none. */
  readonly listenTicks: number;
}

/**
 * Starts the first election early, so that clients do not wait a full election timeout after a start. Once this member
 * and a majority are connected, the voter with the smallest id campaigns immediately, and each further voter one tick
 * later. This applies only until the term changes; after that, normal timeouts decide. Safety depends only on votes,
 * and a live leader is protected because its followers reject the pre-vote.
 * The same applies when connections return to a member that has been campaigning without them.
 * Source: the idea of etcd's advanceTicks and --initial-election-tick-advance.
 */
export class StartElection {
  readonly #options: StartElectionOptions;
  /** The members that have connected to this one, and so can send it responses. */
  readonly #heard = new Set<MemberId>();
  #startTerm: number;
  #readyTicks = 0;
  #ticks = 0;
  #isOver = false;
  #isSettling = false;

  constructor(options: StartElectionOptions) {
    this.#options = options;
    this.#startTerm = options.status().term;
  }

  /** Called when a member connects to this one. */
  heard(member: MemberId): void {
    this.#heard.add(member);
    this.connected();
  }

  /** Called when this member connects to another. */
  connected(): void {
    const { role, term } = this.#options.status();
    if (role === 'pre-candidate') this.#restart(term);
    if (this.#isOver || this.#isSettling) return;
    this.#isSettling = true;
    // Wait briefly, because the peer's hello may arrive before its response to ours.
    this.#options.clock.after(MEMBER_LIMITS.startElectionSettleMs, () => {
      this.#isSettling = false;
      this.#standIf((delayTicks) => delayTicks === 0);
    });
  }

  tick(): void {
    if (this.#isOver) return;
    if (++this.#ticks > MEMBER_LIMITS.startElectionTicks) this.#isOver = true;
    this.#standIf((delayTicks) => ++this.#readyTicks > delayTicks);
  }

  #restart(term: number): void {
    this.#startTerm = term;
    this.#readyTicks = 0;
    this.#ticks = 0;
    this.#isOver = false;
  }

  #standIf(isTime: (delayTicks: number) => boolean): void {
    if (this.#isOver) return;
    const status = this.#options.status();
    const { id, term, leader, role, conf } = status;
    const isUndecided = term === this.#startTerm && leader === NO_MEMBER;
    if (!isUndecided || (role !== 'follower' && role !== 'pre-candidate')) {
      this.#isOver = true;
      return;
    }
    const voters = [...conf.voters].sort((a, b) => (a < b ? -1 : 1));
    const rank = voters.indexOf(id);
    if (rank < 0 || !this.#reachesMajority(id, voters)) return;
    if (isTime(this.#options.listenTicks + rank)) this.#options.campaign();
  }

  #reachesMajority(self: MemberId, voters: readonly MemberId[]): boolean {
    const reached = voters.filter((id) => id === self || (this.#heard.has(id) && this.#options.isConnected(id)));
    return reached.length * 2 > voters.length;
  }
}
