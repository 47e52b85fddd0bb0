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

  constructor(name: string) {
    this.name = name;
  }

  get waiting(): number {
    return this.queues?.length ?? 0;
  }

  get isIdle(): boolean {
    return this.executing === 0 && this.waiting === 0;
  }

  /** The most seats that one request may take here. Source: apf_controller.go, finishQueueSetReconfigsLocked. */
  get widest(): number {
    const { nominal = 0 } = this.limits ?? {};
    const part = Math.ceil(nominal * FAIRNESS_LIMITS.maxSeatsPart);
    const hand = Math.floor(nominal / (this.queues?.settings.handSize ?? 1));
    return Math.max(1, Math.min(FAIRNESS_LIMITS.maxSeats, part, hand));
  }

  /** Applies new settings. Queued requests keep waiting. */
  configure(uid: string, limits: SeatLimits | undefined, settings: QueueSettings | undefined): void {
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
 * Divides `total` seats among the levels by their shares. An exempt level gets undefined. Source: apf_controller.go,
 * finishQueueSetReconfigsLocked.
 */
export function seatLimits(
  levels: readonly PriorityLevelConfiguration[],
  total: number,
): ReadonlyMap<string, SeatLimits | undefined> {
  const sharesOf = ({ spec }: PriorityLevelConfiguration): number =>
    (spec.type === 'Exempt' ? spec.exempt?.nominalConcurrencyShares : spec.limited?.nominalConcurrencyShares) ?? 0;
  const all = levels.reduce((sum, level) => sum + sharesOf(level), 0);
  return new Map(
    levels.map((level) => {
      const name = level.metadata.name ?? '';
      const { limited } = level.spec;
      if (level.spec.type === 'Exempt' || limited === undefined) return [name, undefined];
      const nominal = all === 0 ? 0 : Math.ceil((total * sharesOf(level)) / all);
      const lendable = Math.round((nominal * (limited.lendablePercent ?? 0)) / 100);
      const borrowing = limited.borrowingLimitPercent;
      const most = borrowing === undefined ? nominal + total : nominal + Math.round((nominal * borrowing) / 100);
      return [name, { nominal, least: nominal - lendable, most }];
    }),
  );
}

export function queueSettings({ spec }: PriorityLevelConfiguration): QueueSettings | undefined {
  const { type, queuing } = spec.limited?.limitResponse ?? {};
  if (type !== 'Queue' || queuing === undefined) return undefined;
  return { queues: queuing.queues, handSize: queuing.handSize, lengthLimit: queuing.queueLengthLimit };
}
