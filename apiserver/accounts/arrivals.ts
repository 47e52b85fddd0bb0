import type { Clock } from '../../io/interfaces.ts';
import type { RequestInfo } from '../request.ts';
import { Flow } from './flow.ts';
import { ARRIVAL_LIMITS, SCHEDULER_LIMITS } from './limits.ts';
import type { Scheduler } from './scheduler.ts';

/**
 * Orders the work for new connections. When thousands of kubelets arrive at once, each is a user who has used nothing,
 * so equal shares would begin all their work and finish none. Instead, handshakes wait for the input of earlier
 * connections, and the nodes' lists and watches begin in one queue, which heartbeats pass.
 */
export class Arrivals {
  readonly #clock: Pick<Clock, 'nowMs'>;
  readonly #scheduler: Pick<Scheduler, 'waitingFlows'>;
  readonly #smallInput = new Flow();
  readonly #largeInput = new Flow();
  readonly #lists = new Flow();
  #burstMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'nowMs'>, scheduler: Pick<Scheduler, 'waitingFlows'>) {
    this.#clock = clock;
    this.#scheduler = scheduler;
    this.#smallInput.isCommon = true;
    this.#lists.isCommon = true;
  }

  /** Whether so many connections wait for their first request that no further handshake should begin. */
  get isBehind(): boolean {
    return this.#smallInput.waiting + this.#largeInput.waiting > ARRIVAL_LIMITS.maxUnread;
  }

  /** Called while many handshakes wait. */
  noteBurst(): void {
    this.#burstMs = this.#clock.nowMs();
  }

  /** Returns the flow for input of a connection that has had no request yet. */
  inputFlow(sizeBytes: number): Flow {
    return sizeBytes <= SCHEDULER_LIMITS.smallInputBytes ? this.#smallInput : this.#largeInput;
  }

  /** Returns the flow in which a request waits for its first slice. Later ones are in its `own`, and so go first. */
  firstFlow(own: Flow, { verb }: Pick<RequestInfo, 'verb'>): Flow {
    if ((verb !== 'list' && verb !== 'watch') || !own.isNode) return own;
    const nowMs = this.#clock.nowMs();
    const isBurst =
      this.#lists.isWaiting ||
      this.#scheduler.waitingFlows > ARRIVAL_LIMITS.burstFlows ||
      nowMs - this.#burstMs < ARRIVAL_LIMITS.burstMs;
    const isModest = own.active <= ARRIVAL_LIMITS.maxRequests && !own.isHeavy(nowMs);
    return isBurst && isModest ? this.#lists : own;
  }
}
