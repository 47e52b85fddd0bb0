import { ApiError } from '../errors.ts';
import type { Exchange, Filter } from './exchange.ts';
import { FILTER_LIMITS } from './limits.ts';

/** Limits the requests in flight. Members of system:masters are admitted even at the limit. Errors: ApiError 429. */
export const inFlightLimit =
  ({ inFlight }: { readonly inFlight: InFlight }): Filter =>
  async (exchange, next) => {
    if (exchange.isLongRunning) return next(exchange);
    const leave = enter(inFlight, exchange);
    try {
      return await next(exchange);
    } finally {
      leave();
    }
  };

function enter(inFlight: InFlight, { info, user }: Exchange): () => void {
  try {
    return inFlight.enter(info.isResourceRequest ? info.verb : 'get');
  } catch (error) {
    if (user.groups.includes('system:masters')) return () => undefined;
    throw error;
  }
}

/** The number of requests in flight, excluding watches. */
export interface UnderWay {
  readonly reads: number;
  readonly writes: number;
}

/** The slots for requests in flight. Source: filters/maxinflight.go. */
export class InFlight implements UnderWay {
  readonly #maxReads: number;
  readonly #maxWrites: number;
  #reads = 0;
  #writes = 0;

  /** A maximum of 0 means no limit. */
  constructor(options: { readonly maxReads?: number; readonly maxWrites?: number } = {}) {
    this.#maxReads = options.maxReads ?? FILTER_LIMITS.maxReadsInFlight;
    this.#maxWrites = options.maxWrites ?? FILTER_LIMITS.maxWritesInFlight;
  }

  get reads(): number {
    return this.#reads;
  }

  get writes(): number {
    return this.#writes;
  }

  /** Takes a slot, and returns a function that releases it. Errors: ApiError 429. */
  enter(verb: string): () => void {
    if (verb === 'get' || verb === 'list') {
      if (this.#maxReads > 0 && this.#reads >= this.#maxReads) throw tooMany();
      this.#reads++;
      return once(() => this.#reads--);
    }
    if (this.#maxWrites > 0 && this.#writes >= this.#maxWrites) throw tooMany();
    this.#writes++;
    return once(() => this.#writes--);
  }
}

const tooMany = (): ApiError =>
  new ApiError(429, 'TooManyRequests', 'too many requests, please try again later', {
    retryAfterSeconds: FILTER_LIMITS.retryAfterSeconds,
  });

function once(run: () => void): () => void {
  let done = false;
  return () => {
    if (!done) run();
    done = true;
  };
}
