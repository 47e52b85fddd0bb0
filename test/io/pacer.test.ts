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
