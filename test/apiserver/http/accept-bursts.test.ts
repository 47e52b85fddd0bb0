import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { describe, it } from 'node:test';
import { acceptInBursts } from '../../../apiserver/http/accept-bursts.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { Pacer } from '../../../io/pacer.ts';

/** Returns a clock with real turns, each of which takes a millisecond. */
function steppedClock(): Clock {
  let nowMs = 0;
  return { ...nodeClock, nowMs: () => nowMs, turn: () => nodeClock.turn().then(() => void nowMs++) };
}

describe('accepting connections while a long loop runs', { timeout: 20_000 }, () => {
  it('takes many for each slice of the loop', async (t) => {
    const clock = steppedClock();
    let accepted = 0;
    const server = createServer((socket) => {
      accepted++;
      socket.destroy();
    });
    t.after(() => server.close());
    acceptInBursts(server, clock);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    for (let i = 0; i < 100; i++) connect(port, '127.0.0.1').on('error', () => undefined);
    let slices = 0;
    for (const pacer = new Pacer(clock); accepted < 100; slices++) await pacer.pause();
    assert.ok(slices < 25, `${slices} slices`);
  });

  it('lets the loop continue during an endless flood, and at full speed afterwards', async () => {
    const stepped = steppedClock();
    const server = new EventEmitter() as Server;
    let isFlooded = true;
    const clock = { ...stepped, turn: () => stepped.turn().then(() => void (isFlooded && server.emit('connection'))) };
    acceptInBursts(server, clock);
    const pacer = new Pacer(clock);
    const pauseMs = async (): Promise<number> => {
      const startMs = clock.nowMs();
      await pacer.pause();
      return clock.nowMs() - startMs;
    };
    for (let i = 0; i < 10; i++) assert.ok((await pauseMs()) <= 22);
    isFlooded = false;
    await pauseMs();
    assert.equal(await pauseMs(), 1);
  });
});
