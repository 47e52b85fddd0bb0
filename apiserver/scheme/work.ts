import { SCHEME_LIMITS } from './limits.ts';

/**
 * Bounds synchronous work that the size of a request does not bound, such as the checks of a schema times the values of
 * an object. The work is synchronous, so one counter serves all requests. A unit is about 40 ns.
 */
let left = Number.POSITIVE_INFINITY;

/** Thrown by `countWork`, unless the caller of `limitWork` names another error. */
export class WorkExceeded extends Error {
  override readonly name = 'WorkExceeded';
  constructor() {
    super(`more than ${SCHEME_LIMITS.maxWork} units of work`);
  }
}

let Exceeded: new () => Error = WorkExceeded;

/** Runs `work`, which may contain other limited work, with its own limit. Errors: `error`, and those of `work`. */
export function limitWork<T>(work: () => T, error: new () => Error = WorkExceeded): T {
  const outerLeft = left;
  const outerError = Exceeded;
  left = SCHEME_LIMITS.maxWork;
  Exceeded = error;
  try {
    return work();
  } finally {
    left = outerLeft;
    Exceeded = outerError;
  }
}

/** Counts units of the running work. Outside of `limitWork` it has no effect. */
export function countWork(units: number): void {
  left -= units;
  if (left < 0) throw new Exceeded();
}
