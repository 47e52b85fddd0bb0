import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { FrameSocket } from '../../server/master-process/store-link/frames.ts';
import { LINK_LIMITS } from '../../server/master-process/store-link/limits.ts';
import { HandClock } from '../member/hand-clock.ts';

const { gatherMs, promptWrites } = LINK_LIMITS;

/** Returns a socket that receives its own frames. `step` runs an action, and returns the IDs that arrive by it. */
function loop() {
  const [clock, ids] = [new HandClock(), [] as number[]];
  const frames = new FrameSocket(new PassThrough(), (_, id) => ids.push(id), clock);
  const step = async (action: () => void): Promise<readonly number[]> => {
    action();
    await nextTurn();
    await nextTurn();
    return ids.splice(0);
  };
  return { clock, frames, step, event: (id: number) => step(() => frames.sendEvents(0, id, EMPTY_BYTES)) };
}

test('events that are not frequent never wait', async () => {
  const { clock, event } = loop();
  for (let id = 0; id < 3 * promptWrites; id++) {
    assert.deepEqual(await event(id), [id]);
    clock.pass(gatherMs);
  }
});

test('frequent events are gathered until their time has passed, or another frame follows', async () => {
  const { clock, frames, step, event } = loop();
  for (let id = 0; id < promptWrites; id++) assert.deepEqual(await event(id), [id]);
  assert.deepEqual([await event(10), await event(11)], [[], []]);
  assert.deepEqual(await step(() => clock.pass(gatherMs)), [10, 11]);
  assert.deepEqual(await event(12), []);
  assert.deepEqual(await step(() => frames.send(0, 13)), [12, 13]);
  assert.deepEqual(await event(14), [14]);
  assert.equal(clock.timers, 0);
});
