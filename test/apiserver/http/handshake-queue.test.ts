import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { describe, it } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { HandshakeQueue } from '../../../apiserver/http/handshake-queue.ts';
import { HTTP_LIMITS } from '../../../apiserver/http/limits.ts';
import type { Clock } from '../../../io/interfaces.ts';

/** A queue whose handshakes take a millisecond each, and whose turns and deadlines the test ends. */
function newQueue() {
  let nowMs = 0;
  const turns: (() => void)[] = [];
  const deadlines = new Map<() => void, number>();
  const clock: Clock = {
    nowMs: () => nowMs,
    wallMs: () => nowMs,
    turn: () => new Promise((resolve) => turns.push(resolve)),
    after: (delayMs, fire) => {
      deadlines.set(fire, delayMs);
      return () => deadlines.delete(fire);
    },
  };
  const begun: string[] = [];
  const pace = { isBehind: false, noteBurst: () => undefined };
  const queue = new HandshakeQueue(
    clock,
    (socket) => {
      nowMs++;
      begun.push(String(socket.read()));
    },
    pace,
  );
  const connect = (greeting?: string, remoteAddress = '127.0.0.1'): PassThrough => {
    const socket = Object.assign(new PassThrough(), { remoteAddress });
    queue.add(socket as unknown as Socket);
    if (greeting !== undefined) socket.write(greeting);
    return socket;
  };
  const turn = async (): Promise<void> => {
    await settled();
    turns.shift()?.();
    await settled();
  };
  return { begun, deadlines, connect, turn, pace };
}

describe('the queue of TLS handshakes', () => {
  it('begins a few in each turn, the newest first while many wait, and with their first bytes', async () => {
    const { begun, deadlines, connect, turn } = newQueue();
    const greetings = Array.from({ length: 100 }, (_, i) => `hello ${i}`);
    for (const greeting of greetings) connect(greeting);
    await turn();
    greetings.reverse();
    assert.deepEqual(begun, greetings.slice(0, 5));
    connect('health check');
    for (let i = 0; i < 20; i++) await turn();
    const oldest = greetings.splice(-HTTP_LIMITS.orderedHandshakes).reverse();
    assert.deepEqual(begun, [...greetings.toSpliced(5, 0, 'health check'), ...oldest]);
    assert.equal(deadlines.size, 0);
  });

  it('begins none for a client that has greeted and given up', async () => {
    const { begun, connect, turn } = newQueue();
    const gone = connect('gone');
    const slow = connect('hel');
    await settled();
    gone.end();
    slow.write('lo');
    await turn();
    assert.deepEqual([begun, gone.destroyed], [['hello'], true]);
  });

  it('pauses a burst while earlier connections wait for their first request', async () => {
    const { begun, connect, turn, pace } = newQueue();
    for (let i = 0; i < 100; i++) connect('hello');
    pace.isBehind = true;
    for (let i = 0; i < 3; i++) await turn();
    assert.equal(begun.length, 5);
    pace.isBehind = false;
    await turn();
    assert.equal(begun.length, 10);
  });

  it('lets addresses take turns', async () => {
    const { begun, connect, turn } = newQueue();
    connect('flood 0', '127.0.0.2');
    connect('kubelet');
    for (let i = 1; i < 100; i++) connect(`flood ${i}`, '127.0.0.2');
    await turn();
    assert.deepEqual(begun.slice(0, 3), ['flood 99', 'kubelet', 'flood 98']);
  });

  it('closes the oldest connection when the queue is full, and no other when it has room again', async () => {
    const { connect, turn } = newQueue();
    const sockets = Array.from({ length: HTTP_LIMITS.maxWaitingHandshakes + 1 }, () => connect('hello'));
    await turn();
    const later = connect('later');
    await settled();
    assert.deepEqual(
      [...sockets, later].flatMap((socket, i) => (socket.destroyed ? [i] : [])),
      [0],
    );
  });

  it('lets a client that has greeted wait longer than a silent one', async () => {
    const { deadlines, connect } = newQueue();
    const sockets = [connect(), connect('hello')];
    await settled();
    assert.deepEqual([...deadlines.values()], [10_000, 32_000]);
    for (const fire of deadlines.keys()) fire();
    assert.ok(sockets.every((socket) => socket.destroyed));
  });

  it('passes over connections that are silent, have ended or have failed', async () => {
    const { begun, deadlines, connect, turn } = newQueue();
    const [silent, ended, failed] = [connect(), connect(), connect('failed')];
    connect('hello');
    ended.end();
    await settled();
    failed.destroy(new Error('reset'));
    await turn();
    assert.deepEqual(begun, ['hello']);
    assert.deepEqual([silent.destroyed, ended.destroyed, deadlines.size], [false, true, 1]);
    for (const fire of deadlines.keys()) fire();
    assert.ok(silent.destroyed);
  });
});
