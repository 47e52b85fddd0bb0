import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatRow, worstStallMs } from '../../bench/faults/report.ts';

const PERIOD = { startMs: 0, endMs: 20_000 };
const at = (...seconds: number[]) => seconds.map((each) => ({ startMs: each * 1000, endMs: each * 1000 }));
const STEADY = at(4, 8, 12, 16);

test('the worst client decides, and one that fails until the end has not recovered', () => {
  assert.equal(worstStallMs([STEADY, at(1, 13, 19)], PERIOD), 12_000);
  assert.equal(worstStallMs([STEADY, at(4, 8, 12)], PERIOD), Number.POSITIVE_INFINITY);
  assert.equal(worstStallMs([STEADY, at(21)], PERIOD), Number.POSITIVE_INFINITY);
});

test('a row has no figure for a client that did not recover', () => {
  const ours = { writes: 120, reads: 1500, watches: Number.POSITIVE_INFINITY };
  const theirs = { writes: 2000, reads: 3000, watches: 4000 };
  assert.equal(formatRow('x', [[ours], [theirs]]), '| x | 0.1 s | 2.0 s | 1.5 s | 3.0 s | no recovery | 4.0 s |');
});
