import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ticker } from '../../io/timers.ts';
import { HandClock } from '../member/hand-clock.ts';

test('a ticker has one timer for all its tasks, and none without tasks', () => {
  const clock = new HandClock();
  const ticker = new Ticker(clock, 100);
  const calls: string[] = [];
  const stopFirst = ticker.add(() => calls.push(`first ${clock.nowMs()}`));
  clock.pass(30);
  const stopSecond = ticker.add(() => {
    calls.push(`second ${clock.nowMs()}`);
    stopSecond();
  });
  assert.equal(clock.timers, 1);
  clock.pass(200);
  stopFirst();
  assert.equal(clock.timers, 0);
  ticker.add(() => calls.push(`third ${clock.nowMs()}`));
  stopFirst();
  clock.pass(100);
  assert.deepEqual(calls, ['first 100', 'second 100', 'first 200', 'third 330']);
});
