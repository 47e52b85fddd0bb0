import assert from 'node:assert/strict';
import { test } from 'node:test';
import { POLLING_LIMITS, Polling } from '../../io/node/polling.ts';

const { usualWindowMs: windowMs, maxCredit, missCost } = POLLING_LIMITS;
const TURN_MS = windowMs / 64;
const QUICK_MS = windowMs / 2;
const SLOW_MS = 10 * windowMs;

/** Returns how long a thread polls before each of the messages that arrive after these pauses. */
function polledMs(pausesMs: readonly number[]): readonly number[] {
  let nowMs = 0;
  const turns: (() => void)[] = [];
  const polling = new Polling({ nowMs: () => nowMs, nextTurn: (run) => turns.push(run) }, windowMs);
  return pausesMs.map((pauseMs) => {
    const sinceMs = nowMs;
    polling.expect();
    while (turns.length > 0 && nowMs < sinceMs + pauseMs) {
      assert.equal(turns.length, 1, 'one poll at a time');
      nowMs += TURN_MS;
      turns.pop()?.();
    }
    const tookMs = nowMs - sinceMs;
    nowMs = sinceMs + pauseMs;
    return tookMs;
  });
}

const times = (count: number, ...pausesMs: readonly number[]): readonly number[] =>
  Array.from({ length: count }, () => pausesMs).flat();
const whether = (pausesMs: readonly number[]): readonly boolean[] => polledMs(pausesMs).map((ms) => ms > 0);

test('a thread polls once some messages have arrived quickly', () => {
  assert.deepEqual(whether(times(missCost + 2, QUICK_MS)), [...times(missCost, 0).map(Boolean), true, true]);
});

test('it never polls for messages that take longer than the window, or that come in short bursts', () => {
  for (const pausesMs of [times(100, 1.1 * windowMs), times(100, ...times(missCost - 1, QUICK_MS), SLOW_MS)])
    assert.equal(whether(pausesMs).includes(true), false);
});

test('a message that does not arrive costs one window, and polling continues after it', () => {
  const [lateMs = 0, nextMs = 0] = polledMs([...times(maxCredit, QUICK_MS), SLOW_MS, QUICK_MS]).slice(-2);
  assert.ok(Math.abs(lateMs - windowMs) < 2 * TURN_MS, `${lateMs} ms`);
  assert.ok(nextMs > 0);
});

test('it stops polling when messages have become slow, however long they were quick', () => {
  const slow = whether([...times(10_000, QUICK_MS), ...times(100, SLOW_MS)]).slice(-100);
  assert.equal(slow.lastIndexOf(true), maxCredit / missCost - 1);
});

test('the time awake runs from the first poll to the last, and a window of 0 has none', () => {
  for (const [window, awakeMs] of [
    [2, [1, 3, 3]],
    [0, [0, 0, 0]],
  ] as const) {
    let nowMs = 0;
    const turns: (() => void)[] = [];
    const polling = new Polling({ nowMs: () => nowMs, nextTurn: (run) => turns.push(run) }, window);
    for (let i = 0; i <= missCost; i++) polling.expect();
    const seen = [1, 3, 10].map((atMs) => {
      nowMs = atMs;
      turns.pop()?.();
      return polling.awakeMs;
    });
    assert.deepEqual(seen, awakeMs);
  }
});
