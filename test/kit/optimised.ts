import assert from 'node:assert/strict';
import { setFlagsFromString } from 'node:v8';

type Native = (f: unknown) => number;

/** Makes V8 optimise `f` for the calls in `use`. Returns a function that reports whether `f` is still optimised. */
export function optimised(f: unknown, use: () => void): () => boolean {
  setFlagsFromString('--allow-natives-syntax');
  const native = (name: string): Native => new Function('f', `return %${name}(f)`) as Native;
  const statusOf = native('GetOptimizationStatus');
  native('PrepareFunctionForOptimization')(f);
  for (let i = 0; i < 100; i++) use();
  const plain = statusOf(f);
  native('OptimizeFunctionOnNextCall')(f);
  use();
  const status = statusOf(f);
  assert.notEqual(status, plain, 'it was not optimised');
  return () => statusOf(f) === status;
}
