import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cancellation } from '../../base/cancel.ts';
import { SimClock } from '../../chaos/sim/clock.ts';
import { Pause, Ticker } from '../../io/timers.ts';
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

test('an event shortens only the current pause and never extends it, and the signal ends all pauses', async () => {
  const [clock, stop] = [new SimClock(), new Cancellation()];
  const pause = new Pause(clock, stop);
  const endsMs: number[] = [];
  pause.shorten(1);
  void (async () => {
    for (let round = 0; round < 5; round++) await pause.wait(1000).then(() => endsMs.push(clock.nowMs()));
  })();
  for (const atMs of [1200, 1250, 2250]) clock.after(atMs, () => pause.shorten(100));
  clock.after(2500, () => stop.abort());
  await clock.run(10_000);
  assert.deepEqual(endsMs, [1000, 1300, 2300, 2500, 2500]);
});
