import { CostExceeded } from './errors.ts';
import { CEL_LIMITS } from './limits.ts';

/**
 * Bounds the work that kube-apiserver's costs miss: `x + x` and `[x, x]` double a value at a constant cost, and
 * copying, comparing or formatting it then reads all of it. Evaluations are synchronous, so one counter serves them.
 */
let left = Number.POSITIVE_INFINITY;

/** Runs one evaluation, which may contain others, with its own limit. */
export function limitReads<T>(evaluate: () => T): T {
  const outer = left;
  left = CEL_LIMITS.reads;
  try {
    return evaluate();
  } finally {
    left = outer;
  }
}

/** Counts items or characters that the running evaluation reads. Errors: CostExceeded. */
export function countReads(count: number): void {
  left -= count;
  if (left < 0) throw new CostExceeded();
}
