import assert from 'node:assert/strict';
import { duplexPair } from 'node:stream';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { HTTP2_LIMITS } from '../../../net/http2/limits.ts';
import { CLIENT_PREFACE, FrameType } from '../../../net/http2/protocol.ts';
import { Session } from '../../../net/http2/session.ts';
import { Sessions } from '../../../net/http2/session-group.ts';
import { callFields, frame, headers, settings } from './frames.ts';

const OPENING = Buffer.concat([CLIENT_PREFACE, settings()]);
const request = (i: number): Buffer => headers(2 * i + 1, callFields('/a'));
const byte = (): Buffer => Buffer.of(0x82);

/** What a client sends first, what it sends before each sweep, and whether the server closes the connection. */
const CASES: readonly (readonly [string, Buffer, (i: number) => Buffer, boolean])[] = [
  ['a slow preface', Buffer.alloc(0), (i) => CLIENT_PREFACE.subarray(i, i + 1), true],
  [
    'a slow HEADERS frame',
    Buffer.concat([OPENING, frame(FrameType.HEADERS, 0, 1, Buffer.alloc(99)).subarray(0, 9)]),
    byte,
    true,
  ],
  [
    'a slow header block',
    Buffer.concat([OPENING, frame(FrameType.HEADERS, 0, 1)]),
    () => frame(FrameType.CONTINUATION, 0, 1, byte()),
    true,
  ],
  [
    'split frames of many requests',
    Buffer.concat([OPENING, request(0).subarray(0, 12)]),
    (i) => Buffer.concat([request(i).subarray(12), request(i + 1).subarray(0, 12)]),
    false,
  ],
];

for (const [what, first, next, isClosed] of CASES)
  test(`${what} ${isClosed ? 'ends' : 'keep'} the connection`, async () => {
    const [client, socket] = duplexPair();
    const nothing = (): void => undefined;
    const options = {
      role: 'server',
      maxStreams: 0,
      streamWindowBytes: 65_536,
      keepalive: { timeMs: 0, timeoutMs: 0, onlyInUse: false },
      onClosed: nothing,
      onDefect: (error: unknown) => assert.fail(String(error)),
    } as const;
    const session = new Session(socket, options, new Sessions());
    client.resume().write(first);
    for (let i = 0; i < 4; i++) {
      client.write(next(i));
      await turn();
      session.sweep(Date.now() + (i * HTTP2_LIMITS.unfinishedTimeoutMs) / 2);
      if (i === 0) assert.equal(session.isClosed, false);
    }
    assert.equal(session.isClosed, isClosed);
  });

test('frames that arrive while input waits for a turn share it, up to a size, and no ping expires meanwhile', async () => {
  const [client, socket] = duplexPair();
  const turns: (() => void)[] = [];
  const seen: number[] = [];
  const options = {
    role: 'server',
    maxStreams: 100,
    streamWindowBytes: 65_536,
    keepalive: { timeMs: 1, timeoutMs: 1, onlyInUse: false },
    admitInput: () => new Promise<void>((resolve) => turns.push(resolve)),
    onRequest: ({ id }: { readonly id: number }) => void seen.push(id),
    onClosed: () => assert.fail('closed'),
    onDefect: (error: unknown) => assert.fail(String(error)),
  } as const;
  const session = new Session(socket, options, new Sessions());
  const long = headers(7, callFields('/'.padEnd(2 * HTTP2_LIMITS.joinedInputBytes, '~')));
  for (const chunk of [OPENING, request(0), request(1), request(2), long, request(4)]) {
    client.resume().write(chunk);
    await turn();
  }
  for (let i = 1; i < 4; i++) session.sweep(Date.now() + i * HTTP2_LIMITS.unfinishedTimeoutMs);
  for (const expected of [[1, 3, 5], [7], [9]]) {
    assert.equal(turns.length, 1);
    turns.pop()?.();
    await turn();
    assert.deepEqual(seen.splice(0), expected);
  }
});
