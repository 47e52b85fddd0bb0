import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  checkProgress,
  checkProgressSince,
  PROGRESS_KINDS,
  type ProgressHistory,
  type Span,
} from '../../chaos/checkers/progress.ts';

const span = (start: number, end: number): Span => ({ startMs: start * 1000, endMs: end * 1000 });
const STEADY = Array.from({ length: 100 }, (_, i) => span(i, i + 0.5));
const KEPT = { name: 'k', ttlMs: 20_000, renewedMs: 99_000, isAbandoned: false, goneMs: undefined };
const ABANDONED = { name: 'a', ttlMs: 5000, renewedMs: 10_000, isAbandoned: true, goneMs: 16_000 };
const GOOD: ProgressHistory = {
  periods: [span(0, 100)],
  clients: PROGRESS_KINDS.map((kind) => ({ name: 'c', kind, successes: STEADY })),
  leases: [KEPT, ABANDONED],
};
const withWatch = (successes: readonly Span[]): Partial<ProgressHistory> => ({
  clients: [...GOOD.clients, { name: 'w', kind: 'watch', successes }],
});
const GAP = withWatch([...STEADY.slice(0, 30), ...STEADY.slice(60)]);
const OUTAGE = { periods: [span(0, 35), span(50, 100)] };
const LOST = { leases: [{ ...KEPT, renewedMs: 34_000, goneMs: 55_000 }, ABANDONED] };

const CASES: readonly (readonly [string, Partial<ProgressHistory>, RegExp])[] = [
  ['steady clients', {}, /^$/],
  ['a gap', GAP, /^watch client w made no progress from 29.0 s to 60.5 s/],
  ['a gap without a majority', { ...GAP, ...OUTAGE }, /^$/],
  ['a client that stops', withWatch(STEADY.slice(0, 50)), /from 49.0 s to 100.0 s/],
  ['a client that never succeeds', withWatch([]), /from 0.0 s to 100.0 s/],
  ['events that arrive ever later', withWatch(STEADY.map((_, i) => span(i / 2, i))), /no progress/],
  ['a missing kind', { clients: GOOD.clients.slice(1) }, /^no write client ran$/],
  ['a short run', { periods: [span(0, 20)] }, /no period exceeds the controller bound/],
  ['no leases', { leases: [] }, /no lease was kept alive\nno abandoned lease was due/],
  ['a renewed lease that expires', LOST, /^lease k expired at 55.0 s/],
  ['a lease that expires after an outage', { ...LOST, ...OUTAGE }, /^$/],
  ['an abandoned lease that stays', { leases: [KEPT, { ...ABANDONED, goneMs: undefined }] }, /not expired at 30.0 s/],
];

for (const [name, change, expected] of CASES)
  test(`progress checker: ${name}`, () => assert.match(checkProgress({ ...GOOD, ...change }).join('\n'), expected));

for (const [name, change, expected] of [
  ['a long gap', GAP, []],
  ['an operation that began before the fault', withWatch([span(39, 41)]), ['watch client w made no progress']],
  ['a renewed lease that expires', LOST, ['renewed lease k has expired']],
  ['a lease that stays', { leases: [{ ...ABANDONED, goneMs: undefined }] }, ['abandoned lease a has not expired']],
] as const)
  test(`progress without a bound: ${name}`, () =>
    assert.deepEqual(checkProgressSince({ ...GOOD, ...change }, 40_000), expected));
