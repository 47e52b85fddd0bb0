import type { CancelSignal } from '../../base/cancel.ts';
import type { Pacer } from '../../io/pacer.ts';
import { timeout } from '../errors.ts';

/** Synchronous work that may be long. Each `yield` marks a place at which other requests may use the thread. */
export type Steps<T> = Generator<void, T, void>;

/** Runs all steps without a pause. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/**
 * Runs the steps in the pacer's slices, and pauses before the first and after the last too if that is due.
 * Errors: those of the steps; ApiError 504 if `signal` is aborted in a pause.
 */
export async function paced<T>(steps: Steps<T>, pacer: Pacer | undefined, signal?: CancelSignal): Promise<T> {
  for (let step: IteratorResult<void, T> | undefined; ; ) {
    if (pacer?.isDue()) {
      await pacer.pause();
      if (signal?.aborted) throw timeout('request did not complete within the allotted timeout', 0);
    }
    if (step?.done) return step.value;
    step = steps.next();
  }
}

/** Returns the same steps, each of which runs inside of `around`. */
export function* eachStepIn<T>(steps: Steps<T>, around: <R>(step: () => R) => R): Steps<T> {
  const next = (): IteratorResult<void, T> => steps.next();
  for (;;) {
    const step = around(next);
    if (step.done) return step.value;
    yield;
  }
}

/**
 * Returns steps whose result is computed once. Callers that overlap advance the same computation, so none waits for the
 * turn of another. After an error it starts again.
 */
export function once<T>(start: () => Steps<T>): () => Steps<T> {
  let running: Steps<T> | undefined;
  let result: { readonly value: T } | undefined;
  return function* () {
    while (result === undefined) {
      const steps = running ?? start();
      running = undefined;
      const step = steps.next();
      if (step.done) result = step;
      else {
        running = steps;
        yield;
      }
    }
    return result.value;
  };
}
