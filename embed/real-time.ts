import { performance } from 'node:perf_hooks';
import { clearImmediate, clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } from 'node:timers';
import * as promises from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import type { Surroundings } from '../server/process/bundle.ts';

/**
 * Returns Node's own clocks and timers, on which a cluster keeps running while a test's fake timers replace the global
 * ones. Fake timers also replace the CommonJS exports of the timer modules, but not their ES exports.
 */
export function realTime(): Surroundings {
  const timers = { setTimeout, setInterval, setImmediate, clearTimeout, clearInterval, clearImmediate };
  // A clone has the built-in prototype, whatever the global `Date` is.
  const { constructor: RealDate } = structuredClone<Date>(runInNewContext('new Date(0)'));
  return {
    globals: { ...timers, performance, Date: RealDate },
    modules: new Map<string, object>([
      ['node:timers', timers],
      ['node:timers/promises', { ...promises }],
    ]),
  };
}
