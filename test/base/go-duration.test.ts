import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseGoDuration } from '../../base/go-duration.ts';

test('durations are parsed as Go parses them', () => {
  for (const [text, expected] of [
    ['-0', 0n],
    ['+1h1m1s', 3_661_000_000_000n],
    ['.5s1.ms', 501_000_000n],
    ['1\u00b5s1\u03bcs1us', 3000n],
    ['1.9ns', 1n],
    [`${'0'.repeat(30)}1.${'0'.repeat(30)}1s`, 1_000_000_000n],
    ['-9223372036854775808ns', -(2n ** 63n)],
    ['9223372036854775808ns', 'time: invalid duration "9223372036854775808ns"'],
    ['', 'time: invalid duration ""'],
    ['.s', 'time: invalid duration ".s"'],
    ['1s2', 'time: missing unit in duration "1s2"'],
    ['1d', 'time: unknown unit "d" in duration "1d"'],
    ['1constructor', 'time: unknown unit "constructor" in duration "1constructor"'],
  ] as const) {
    const parsed = parseGoDuration(text);
    assert.equal('problem' in parsed ? parsed.problem : parsed.nanos, expected, text);
  }
});
