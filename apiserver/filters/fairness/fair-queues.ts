import { createHash } from 'node:crypto';
import { Heap } from '../../../base/heap.ts';
import { LinkedSet } from '../../../base/linked-set.ts';
import { FAIRNESS_LIMITS } from './limits.ts';

/** How the requests of a priority level wait. */
export interface QueueSettings {
  readonly queues: number;
  /** Queues that one flow may use. */
  readonly handSize: number;
  /** Requests that may wait in one queue. */
  readonly lengthLimit: number;
}

/** A queued request. */
export interface Waiting {
  readonly seats: number;
  readonly flow: string;
}

interface Queue<T> {
  readonly waiting: LinkedSet<T>;
  /** The seat-milliseconds that it has received, in the level's virtual time. The queue with the fewest is next. */
  served: number;
  /** Seats that its requests have now. */
  busy: number;
  /** Of two queues that were served equally, the one that became active first is next. */
  serial: number;
  heapIndex: number;
}

/**
 * Fair queuing with shuffle sharding. Each flow has a hand of queues, dealt by its hash, and a new request joins the
 * shortest of them; the queue that was served least goes first. So a flow that floods its few queues delays, of the
 * others, only those that were dealt the same hand. Virtual time follows start-time fair queuing: a queue that becomes
 * active again starts at the time of the last one served, and gets no credit for having been idle. Source: Kubernetes
 * KEP-1040, pkg/util/shufflesharding.
 */
export class FairQueues<T extends Waiting> {
  readonly settings: QueueSettings;
  readonly #queues: Queue<T>[];
  /** The queues with waiting requests. */
  readonly #active = new Heap<Queue<T>>(
    (a, b) => a.served < b.served || (a.served === b.served && a.serial < b.serial),
  );
  readonly #places = new Map<T, Queue<T>>();
  /** The number of waiting requests of each flow. */
  readonly #flows = new Map<string, number>();
  #seats = 0;
  #serial = 0;
  #clock = 0;

  constructor(settings: QueueSettings) {
    this.settings = settings;
    this.#queues = Array.from({ length: settings.queues }, () => ({
      waiting: new LinkedSet(),
      served: 0,
      busy: 0,
      serial: 0,
      heapIndex: -1,
    }));
  }

  get length(): number {
    return this.#places.size;
  }

  /** The seats that the waiting requests need. */
  get seats(): number {
    return this.#seats;
  }

  /** Returns at most `limit` of the flows that wait. */
  flows(limit: number): string[] {
    const flows: string[] = [];
    for (const flow of this.#flows.keys()) if (flows.push(flow) === limit) break;
    return flows;
  }

  /** Adds a request to the shortest queue of its flow. Returns that queue's new length, or 0 if it is full. */
  join(request: T, options: { readonly evenIfFull?: boolean } = {}): number {
    const queue = this.#shortest(request.flow);
    if (queue === undefined) return 0;
    if (queue.waiting.size >= this.settings.lengthLimit && options.evenIfFull !== true) return 0;
    if (queue.waiting.size === 0) {
      if (queue.busy === 0) queue.served = Math.max(queue.served, this.#clock);
      queue.serial = this.#serial++;
      this.#active.place(queue);
    }
    queue.waiting.add(request);
    this.#places.set(request, queue);
    this.#flows.set(request.flow, (this.#flows.get(request.flow) ?? 0) + 1);
    this.#seats += request.seats;
    return queue.waiting.size;
  }

  /** Takes out a request that waits no longer. */
  remove(request: T): void {
    const queue = this.#places.get(request);
    if (queue === undefined) return;
    queue.waiting.delete(request);
    this.#places.delete(request);
    this.#seats -= request.seats;
    const count = this.#flows.get(request.flow) ?? 0;
    if (count > 1) this.#flows.set(request.flow, count - 1);
    else this.#flows.delete(request.flow);
    if (queue.waiting.size === 0) this.#active.delete(queue);
  }

  /** Returns the request that is next, or undefined if none waits. */
  next(): T | undefined {
    return this.#active.first?.waiting.first;
  }

  /**
   * Takes out the next request. The caller reports with `ended` how long it took. A flow that also waits in other
   * processes pays as many times as `spread` says, so that more connections give it no more seats.
   */
  take(
    spread: ReadonlyMap<string, number>,
  ): { readonly request: T; readonly ended: (tookMs: number) => void } | undefined {
    const queue = this.#active.first;
    const request = queue?.waiting.first;
    if (queue === undefined || request === undefined) return undefined;
    this.remove(request);
    this.#clock = Math.max(this.#clock, queue.served);
    const { seats } = request;
    const price = seats * (spread.get(request.flow) ?? 1);
    const expected = price * FAIRNESS_LIMITS.expectedMs;
    this.#charge(queue, expected);
    queue.busy += seats;
    return {
      request,
      ended: (tookMs) => {
        queue.busy -= seats;
        this.#charge(queue, price * tookMs - expected);
      },
    };
  }

  /** Returns all waiting requests, oldest first. */
  all(): Iterable<T> {
    return this.#places.keys();
  }

  #charge(queue: Queue<T>, seatMs: number): void {
    queue.served += seatMs;
    if (queue.waiting.size > 0) this.#active.place(queue);
  }

  #shortest(flow: string): Queue<T> | undefined {
    let best: Queue<T> | undefined;
    let least = Number.POSITIVE_INFINITY;
    for (const card of deal(hash(flow), this.settings)) {
      const queue = this.#queues[card];
      if (queue === undefined) continue;
      const length = queue.waiting.size + queue.busy;
      if (length < least) {
        least = length;
        best = queue;
      }
    }
    return best;
  }
}

/** Returns `handSize` distinct numbers below `queues`, chosen by `seed`. All hands are equally likely. */
export function deal(seed: bigint, { queues, handSize }: Pick<QueueSettings, 'queues' | 'handSize'>): number[] {
  const hand: number[] = [];
  let rest = seed;
  for (let dealt = 0; dealt < handSize; dealt++) {
    const left = BigInt(queues - dealt);
    // The card's position among the remaining ones. Skip over the dealt cards, from the lowest up.
    let card = Number(rest % left);
    for (const taken of [...hand].sort((a, b) => a - b)) if (card >= taken) card++;
    hand.push(card);
    rest /= left;
  }
  return hand;
}

/** Returns a 64-bit hash that a client cannot steer. Source: hashFlowID in apf_controller.go. */
const hash = (text: string): bigint => createHash('sha256').update(text).digest().readBigUInt64LE(0);
