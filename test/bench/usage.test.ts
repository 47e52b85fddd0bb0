import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stolenSecondsIn } from '../../bench/usage.ts';

test('the time that the host took is read from the line of all cores', () => {
  assert.equal(stolenSecondsIn('cpu  4626 53 1654 4659 274 0 447 1750 9 0\ncpu0 1 2 3 4 5 6 7 8 9 0\n'), 17.5);
  assert.equal(stolenSecondsIn('cpu  4626 53 1654 4659\n'), 0);
});
