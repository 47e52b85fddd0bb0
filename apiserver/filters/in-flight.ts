import type { Clock } from '../../io/interfaces.ts';
import { isAdministrator } from '../accounts/parties.ts';
import { ApiError } from '../errors.ts';
import type { Exchange, Filter } from './exchange.ts';
import { fixedSeats, type PriorityLevel } from './fairness/priority-level.ts';
import type { SeatSource } from './fairness/seat-claims.ts';
import { SeatPool } from './fairness/seat-pool.ts';
import { FILTER_LIMITS } from './limits.ts';

/** Limits the requests in flight. Members of system:masters are admitted even at the limit. Errors: ApiError 429. */
export const inFlightLimit =
  ({ inFlight }: { readonly inFlight: InFlight }): Filter =>
  async (exchange, next) => {
    if (exchange.isLongRunning) return next(exchange);
    const leave = await inFlight.enter(exchange);
    if (leave === undefined && !isAdministrator(exchange.user))
      throw new ApiError(429, 'TooManyRequests', 'too many requests, please try again later', {
        retryAfterSeconds: FILTER_LIMITS.retryAfterSeconds,
      });
    try {
      return await next(exchange);
    } finally {
      leave?.();
    }
  };

/** The number of requests in flight, excluding watches. */
export interface UnderWay {
  readonly reads: number;
  readonly writes: number;
}

type Kind = 'reads' | 'writes' | 'heartbeats';
type Leave = () => void;

interface Entrant extends Pick<Exchange, 'info'> {
  readonly charge: { readonly isHeartbeat: boolean } | undefined;
}

interface InFlightOptions {
  /** A maximum of 0 means no limit. */
  readonly maxReads?: number;
  readonly maxWrites?: number;
  /** Absent if the server has one process. */
  readonly shared?: { readonly source: SeatSource; readonly clock: Clock } | undefined;
}

/**
 * The seats of a server without priority and fairness. Heartbeats that find none have as many further ones as writes.
 * Source: filters/maxinflight.go.
 */
export class InFlight implements UnderWay {
  readonly #pool: SeatPool;

  constructor(options: InFlightOptions = {}) {
    const { maxReads = FILTER_LIMITS.maxReadsInFlight, maxWrites = FILTER_LIMITS.maxWritesInFlight } = options;
    const maxima: Record<Kind, number> = { reads: maxReads, writes: maxWrites, heartbeats: maxWrites };
    this.#pool = new SeatPool(maxReads + 2 * maxWrites, options.shared);
    this.#pool.configure(
      Object.entries(maxima).map(([name, seats]) => ({
        name,
        uid: '',
        limits: seats > 0 ? fixedSeats(seats) : undefined,
        queues: undefined,
      })),
    );
  }

  get reads(): number {
    return this.#levelOf('reads').seats;
  }

  get writes(): number {
    return this.#levelOf('writes').seats + this.#levelOf('heartbeats').seats;
  }

  /** Takes a seat if one is free, and returns a function that releases it. */
  async enter({ info, charge }: Entrant): Promise<Leave | undefined> {
    const isRead = !info.isResourceRequest || info.verb === 'get' || info.verb === 'list';
    const leave = await this.#obtain(isRead ? 'reads' : 'writes');
    return leave ?? (charge?.isHeartbeat && info.isResourceRequest ? this.#obtain('heartbeats') : undefined);
  }

  #obtain(kind: Kind): Leave | undefined | Promise<Leave | undefined> {
    const level = this.#levelOf(kind);
    const take = (): Leave | undefined => {
      if (!this.#pool.hasRoom(level, 1)) return undefined;
      level.take(1);
      return () => this.#pool.release(level, 1);
    };
    return take() ?? this.#pool.claims?.ask(level, 1, take);
  }

  #levelOf(kind: Kind): PriorityLevel {
    return this.#pool.level(kind) as PriorityLevel;
  }
}
