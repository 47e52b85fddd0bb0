import type { MemberId } from '../../base/brand.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { PeerFitness } from '../../proto/gen/peer.ts';
import { FITNESS_LIMITS } from '../limits.ts';
import type { MemberEvent, StepDownReason } from '../observer.ts';
import {
  CLOCK_FAULTS,
  type ClockFault,
  type ClockReading,
  type ClockSample,
  compareClocks,
  compareDates,
} from './clock-comparison.ts';

export interface FitnessOptions {
  readonly clock: Pick<Clock, 'nowMs' | 'wallMs'>;
  readonly electionMs: number;
  /** Returns how long a write to the log can take. */
  readonly diskMs: () => number;
  readonly voters: () => readonly MemberId[];
  readonly isLeader: () => boolean;
  /** Reports whether this member would give up leadership for another reason. */
  readonly avoidsLeading: () => boolean;
  readonly moveLeader: (to: MemberId) => Promise<void>;
  readonly onEvent: (event: MemberEvent) => void;
}

/** A voter's last response. It has no report after a probe has failed. */
interface Answer {
  readonly sent: ClockReading;
  readonly received: ClockReading;
  readonly report: PeerFitness | undefined;
  readonly clockFaults: readonly ClockFault[];
}

/**
 * Compares this member with its peers, and hands leadership over if it is much slower than one of them or its clock
 * runs at another rate than a majority's. A member judges only itself. It uses Raft's ordinary transfer, so a wrong
 * verdict costs a change of leader and never safety, and without a better successor it keeps leading.
 */
export class Fitness {
  readonly #options: FitnessOptions;
  /** A shorter delay is no reason to act. */
  readonly #slowMs: number;
  readonly #answers = new Map<MemberId, Answer>();
  /** For each of the last rounds, about how long a write would have taken with this member as the leader. */
  #delaysMs: readonly number[] = [];
  /** Those since it became the leader or last tried to hand over. */
  #leadingDelaysMs: readonly number[] = [];
  #roundMs = 0;
  #stallMs = 0;
  #clockFault: ClockFault | undefined;
  /** The delay that made it hand over. Leading may have been the cause, and then the successor must not hand back. */
  #handicap = { delayMs: 0, untilMs: 0, durationMs: FITNESS_LIMITS.firstHandicapMs / 2 };
  #nextAttemptMs = 0;

  constructor(options: FitnessOptions) {
    this.#options = options;
    this.#slowMs = Math.max(FITNESS_LIMITS.leastSlowMs, FITNESS_LIMITS.slowShare * options.electionMs);
  }

  /** How this member's clock differs from those of a majority, if it does. */
  get clockFault(): ClockFault | undefined {
    return this.#clockFault;
  }

  /** Whether its date is far ahead of a majority's, or far behind. The member with the median date never is. */
  get hasWrongDate(): boolean {
    const samples = [...this.#answers.values()].flatMap((answer) => sampleOf(answer) ?? []);
    const found = samples.flatMap((sample) => [...compareDates(sample, FITNESS_LIMITS.dateOffsetMs)]);
    return this.#findMajority(found) !== undefined;
  }

  /** Returns the response to a peer's probe. */
  report(): PeerFitness {
    const { nowMs, wallMs } = this.#readClocks();
    const handicapMs = nowMs < this.#handicap.untilMs ? this.#handicap.delayMs : 0;
    return {
      nowMs: Math.round(nowMs),
      wallMs: Math.round(wallMs),
      stallMs: Math.round(this.#stallMs),
      delayMs: Math.round(Math.max(0, ...this.#delaysMs)),
      handicapMs: Math.round(handicapMs),
      diskMs: Math.round(this.#options.diskMs()),
      canLead: this.#delaysMs.length > 0 && !this.#hasWrongRate && !this.#options.avoidsLeading(),
    };
  }

  /** Returns how long a write to a voter's log can take, or 0 if it has not said. */
  diskMsOf(voter: MemberId): number {
    return this.#answers.get(voter)?.report?.diskMs ?? 0;
  }

  /** Reports whether a voter said that it waits for its own CPU or disk. */
  isStalled(voter: MemberId): boolean {
    return (this.#answers.get(voter)?.report?.stallMs ?? 0) >= this.#slowMs;
  }

  /** Ends a round, in which this member's longest stall was `stallMs`. Returns the start of the next one's probes. */
  startRound(stallMs: number): ClockReading {
    const { voters, isLeader } = this.#options;
    const now = this.#readClocks();
    for (const id of this.#answers.keys()) if (!voters().includes(id)) this.#answers.delete(id);
    const quorumMs = this.#measureQuorum(now.nowMs);
    if (quorumMs !== undefined) {
      const add = (delaysMs: readonly number[]): readonly number[] =>
        [...delaysMs, Math.max(stallMs, quorumMs)].slice(-FITNESS_LIMITS.rounds);
      this.#delaysMs = add(this.#delaysMs);
      this.#leadingDelaysMs = isLeader() ? add(this.#leadingDelaysMs) : [];
    }
    this.#roundMs = now.nowMs;
    this.#stallMs = stallMs;
    return now;
  }

  /** Called with a peer's response to the probe of the round that began at `sent`. */
  heard(from: MemberId, { sent, report }: Pick<Answer, 'sent' | 'report'>): void {
    if (!this.#options.voters().includes(from)) return;
    const answer = { sent, report, received: this.#readClocks() };
    const last = this.#answers.get(from);
    const before = last && sampleOf(last);
    const sample = sampleOf(answer);
    this.#answers.set(from, { ...answer, clockFaults: before && sample ? [...compareClocks(before, sample)] : [] });
    this.#judgeClock();
    if (this.#options.isLeader() && answer.received.nowMs >= this.#nextAttemptMs) this.#judgeLeadership();
  }

  /** Called when a probe fails. The peer may come back as a new process, whose monotonic clock starts elsewhere. */
  lost(from: MemberId): void {
    const last = this.#answers.get(from);
    if (last !== undefined) this.#answers.set(from, { ...last, report: undefined, clockFaults: [] });
    this.#judgeClock();
  }

  get #hasWrongRate(): boolean {
    return this.#clockFault === 'fast' || this.#clockFault === 'slow';
  }

  /** Returns the delay of the slowest peer in the fastest quorum, or undefined if no quorum has ever responded. */
  #measureQuorum(nowMs: number): number | undefined {
    const delaysMs = [...this.#answers.values()].map(({ sent, received, report }) =>
      received.nowMs < this.#roundMs ? nowMs - received.nowMs : received.nowMs - sent.nowMs + (report?.stallMs ?? 0),
    );
    return [0, ...delaysMs].sort((a, b) => a - b)[this.#options.voters().length >> 1];
  }

  #judgeClock(): void {
    const { onEvent } = this.#options;
    const found = [...this.#answers.values()].flatMap(({ clockFaults }) => clockFaults);
    const fault = this.#findMajority(found);
    if (fault === this.#clockFault) return;
    this.#clockFault = fault;
    onEvent(fault === undefined ? { type: 'wrongClockOver' } : { type: 'wrongClock', fault });
  }

  #findMajority(found: readonly ClockFault[]): ClockFault | undefined {
    return CLOCK_FAULTS.find((one) => found.filter((each) => each === one).length > this.#options.voters().length / 2);
  }

  /** Holds this member's usual delay against a peer's worst, so that equally slow members never qualify. */
  #judgeLeadership(): void {
    const { slowRounds, slowFactor } = FITNESS_LIMITS;
    const ownMs = [...this.#leadingDelaysMs].sort((a, b) => b - a)[slowRounds - 1] ?? 0;
    if (this.#hasWrongRate) {
      const successor = this.#findSuccessor(({ delayMs }) => delayMs <= Math.max(this.#slowMs, slowFactor * ownMs));
      if (successor !== undefined) void this.#handOver(successor, 'wrong-clock', 0);
    } else if (ownMs >= this.#slowMs) {
      const successor = this.#findSuccessor((peer) => slowFactor * Math.max(peer.delayMs, peer.handicapMs) <= ownMs);
      if (successor !== undefined) void this.#handOver(successor, 'slow', ownMs);
    }
  }

  /** Returns the fastest of the suitable voters that have responded in this round. */
  #findSuccessor(isSuitable: (report: PeerFitness) => boolean): MemberId | undefined {
    return [...this.#answers]
      .filter(([, { received }]) => received.nowMs >= this.#roundMs)
      .flatMap(([id, { report }]) => (report?.canLead && isSuitable(report) ? [{ id, delayMs: report.delayMs }] : []))
      .sort((a, b) => a.delayMs - b.delayMs)[0]?.id;
  }

  async #handOver(to: MemberId, reason: StepDownReason, delayMs: number): Promise<void> {
    const { clock, electionMs, moveLeader, isLeader, onEvent } = this.#options;
    this.#leadingDelaysMs = [];
    this.#nextAttemptMs = clock.nowMs() + FITNESS_LIMITS.retryElectionTimeouts * electionMs;
    await moveLeader(to).catch(() => undefined);
    if (isLeader()) return;
    onEvent({ type: 'steppedDown', reason, waitedMs: Math.round(delayMs) });
    if (reason !== 'slow') return;
    const durationMs = 2 * this.#handicap.durationMs;
    this.#handicap = { delayMs, durationMs, untilMs: clock.nowMs() + durationMs };
  }

  #readClocks(): ClockReading {
    const { clock } = this.#options;
    return { nowMs: clock.nowMs(), wallMs: clock.wallMs() };
  }
}

function sampleOf({ sent, report, received }: Omit<Answer, 'clockFaults'>): ClockSample | undefined {
  return report && { sent, peer: report, received };
}
