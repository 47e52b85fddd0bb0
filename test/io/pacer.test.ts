import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { Pacer } from '../../io/pacer.ts';

it('long loops take turns, so that other work waits for one slice however many there are', async () => {
  let nowMs = 0;
  const clock = { nowMs: () => nowMs, wallMs: () => nowMs, after: () => () => undefined, turn: () => turn() };
  const loops = Array.from({ length: 10 }, () => new Pacer(clock).each(Array.from({ length: 100 }), () => nowMs++));
  let longestMs = 0;
  while (nowMs < 1_000) {
    const before = nowMs;
    await turn();
    longestMs = Math.max(longestMs, nowMs - before);
  }
  await Promise.all(loops);
  assert.equal(longestMs, 5);
});

it('a loop gets longer slices on a busy thread, up to 20 ms', async () => {
  for (const [busyMs, sliceMs] of [
    [2, 5],
    [24, 12],
    [1_000, 20],
  ] as const) {
    let nowMs = 0;
    const busyTurn = async (): Promise<void> => {
      nowMs += busyMs;
    };
    const pacer = new Pacer({ nowMs: () => nowMs, wallMs: () => nowMs, after: () => () => undefined, turn: busyTurn });
    await pacer.pause();
    while (!pacer.isDue()) nowMs++;
    assert.equal(nowMs - busyMs, sliceMs);
  }
});
