import type { Point } from '../format/names.ts';
import type { Flaw } from './scrubber.ts';

/** A base that is in the archive. */
export interface TakenBase extends Point {
  readonly timeline: number;
}

/** Reports how a base ended. */
export interface Outcome {
  resolve(base: TakenBase): void;
  reject(error: unknown): void;
}

interface Request extends Outcome {
  readonly promise: Promise<TakenBase>;
}

/** The demand for bases that the size of the log does not call for. Only a base that starts later meets a demand. */
export class BaseRequests {
  /** The flaw of the newest chain, until a new base has replaced the chain. */
  flaw: Flaw | undefined;
  /** Callers share one request until a base starts, so their number costs nothing. */
  #waiting: Request | undefined;

  get isPending(): boolean {
    return this.flaw !== undefined || this.#waiting !== undefined;
  }

  /** Resolves when the next base that starts is complete. */
  request(): Promise<TakenBase> {
    this.#waiting ??= createRequest();
    return this.#waiting.promise;
  }

  /** Takes over the demands so far, for a base that starts now. */
  begin(): Outcome {
    const flaw = this.flaw;
    const waiting = this.#waiting;
    this.#waiting = undefined;
    return {
      resolve: (base) => {
        if (this.flaw === flaw) this.flaw = undefined;
        waiting?.resolve(base);
      },
      reject: (error) => waiting?.reject(error),
    };
  }

  /** Fails the callers whose base has not started. */
  reject(error: unknown): void {
    this.#waiting?.reject(error);
    this.#waiting = undefined;
  }
}

function createRequest(): Request {
  let settle: Outcome = { resolve: () => undefined, reject: () => undefined };
  const promise = new Promise<TakenBase>((resolve, reject) => {
    settle = { resolve, reject };
  });
  return { promise, ...settle };
}
