import type { PriorityLevelConfiguration } from '../../api/flowcontrol/priority-level-configuration.ts';
import { FairQueues, type QueueSettings, type Waiting } from './fair-queues.ts';
import { FAIRNESS_LIMITS } from './limits.ts';

/**
 * The seat limits of a priority level. It lends idle seats between `least` and `nominal`, and borrows those above
 * `nominal`.
 */
export interface SeatLimits {
  readonly nominal: number;
  readonly least: number;
  readonly most: number;
}

/** The part of a level's seats that one of several processes may use. */
export interface LevelGrant {
  readonly seats: number;
  /** The seats that it will have once the other processes have returned their excess. */
  readonly share: number;
  /** The number of processes in which each flow waits. */
  readonly spread: ReadonlyMap<string, number>;
}

export interface LevelSettings {
  readonly name: string;
  readonly uid: string;
  /** Undefined for an exempt level. */
  readonly limits: SeatLimits | undefined;
  /** Undefined if requests are rejected instead of queued. */
  readonly queues: QueueSettings | undefined;
}

/** Returns the limits of a level that neither lends nor borrows. */
export const fixedSeats = (seats: number): SeatLimits => ({ nominal: seats, least: seats, most: seats });

/** A queued request. `start` admits it, and `ended` must then be called with its duration. */
export interface WaitingRequest extends Waiting {
  readonly start: (ended: (tookMs: number) => void) => void;
}

/** One priority level: its limits and its requests in flight. */
export class PriorityLevel {
  readonly name: string;
  uid = '';
  /** The level's limits, or undefined if it is exempt. */
  limits: SeatLimits | undefined;
  queues: FairQueues<WaitingRequest> | undefined;
  /** If false, a request that finds no free seat is rejected. Requests that were already waiting are still served. */
  mayWait = false;
  /** The number of occupied seats. */
  seats = 0;
  /** Number of requests in flight. */
  executing = 0;
  /** With several processes: this one's seats, and those of the requests that wait for the next grant. */
  grant: LevelGrant = { seats: 0, share: 0, spread: new Map() };
  askedSeats = 0;
  #peakSeats = 0;
  #lastPeakSeats = 0;
  #peakSinceMs = 0;

  constructor(name: string) {
    this.name = name;
  }

  get waiting(): number {
    return this.queues?.length ?? 0;
  }

  /** Whether it has so few seats that a process must not keep an idle one. */
  get isScarce(): boolean {
    return (this.limits?.most ?? Number.POSITIVE_INFINITY) < FAIRNESS_LIMITS.fewSeats;
  }

  get isIdle(): boolean {
    return this.executing === 0 && this.waiting === 0 && this.askedSeats === 0;
  }

  /** The most seats that one request may take here. Source: apf_controller.go, finishQueueSetReconfigsLocked. */
  get widest(): number {
    const { nominal = 0 } = this.limits ?? {};
    const part = Math.ceil(nominal * FAIRNESS_LIMITS.maxSeatsPart);
    const hand = Math.floor(nominal / (this.queues?.settings.handSize ?? 1));
    return Math.max(1, Math.min(FAIRNESS_LIMITS.maxSeats, part, hand));
  }

  take(seats: number): void {
    this.seats += seats;
    this.executing++;
    this.#peakSeats = Math.max(this.#peakSeats, this.seats);
  }

  /** Returns the most seats that it has used in this period of claims and the previous one. */
  recentSeats(nowMs: number): number {
    if (nowMs - this.#peakSinceMs >= FAIRNESS_LIMITS.claimMs) {
      this.#lastPeakSeats = this.#peakSeats;
      this.#peakSeats = this.seats;
      this.#peakSinceMs = nowMs;
    }
    return Math.max(this.#lastPeakSeats, this.#peakSeats);
  }

  /** Applies new settings. Queued requests keep waiting. */
  configure({ uid, limits, queues: settings }: LevelSettings): void {
    this.uid = uid;
    this.limits = limits;
    this.mayWait = settings !== undefined;
    if (settings === undefined || same(this.queues?.settings, settings)) return;
    const next = new FairQueues<WaitingRequest>(settings);
    for (const request of this.queues?.all() ?? []) next.join(request, { evenIfFull: true });
    this.queues = next;
  }
}

const same = (a: QueueSettings | undefined, b: QueueSettings | undefined): boolean =>
  a?.queues === b?.queues && a?.handSize === b?.handSize && a?.lengthLimit === b?.lengthLimit;

/**
 * Divides `total` seats among the levels by their shares. Source: apf_controller.go,
 * finishQueueSetReconfigsLocked.
 */
export function divideSeats(levels: readonly PriorityLevelConfiguration[], total: number): readonly LevelSettings[] {
  const sharesOf = ({ spec }: PriorityLevelConfiguration): number =>
    (spec.type === 'Exempt' ? spec.exempt?.nominalConcurrencyShares : spec.limited?.nominalConcurrencyShares) ?? 0;
  const all = levels.reduce((sum, level) => sum + sharesOf(level), 0);
  const limitsOf = (level: PriorityLevelConfiguration): SeatLimits | undefined => {
    const { limited } = level.spec;
    if (level.spec.type === 'Exempt' || limited === undefined) return undefined;
    const nominal = all === 0 ? 0 : Math.ceil((total * sharesOf(level)) / all);
    const lendable = Math.round((nominal * (limited.lendablePercent ?? 0)) / 100);
    const borrowing = limited.borrowingLimitPercent;
    const most = borrowing === undefined ? nominal + total : nominal + Math.round((nominal * borrowing) / 100);
    return { nominal, least: nominal - lendable, most };
  };
  return levels.map((level) => ({
    name: level.metadata.name ?? '',
    uid: level.metadata.uid ?? '',
    limits: limitsOf(level),
    queues: queueSettings(level),
  }));
}

function queueSettings({ spec }: PriorityLevelConfiguration): QueueSettings | undefined {
  const { type, queuing } = spec.limited?.limitResponse ?? {};
  if (type !== 'Queue' || queuing === undefined) return undefined;
  return { queues: queuing.queues, handSize: queuing.handSize, lengthLimit: queuing.queueLengthLimit };
}
