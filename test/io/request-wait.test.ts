import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { test } from 'node:test';
import { limitRequestWait } from '../../io/request-wait.ts';

const HEAD = 'GET / HTTP/1.1\r\nHost: a\r\n';
const CASES = [
  ['nothing', '', '', false],
  ['unfinished headers', `${HEAD}X-Slow: `, 'a', false],
  ['empty lines after a request', `${HEAD}\r\n`, '\r\n', true],
  ['the body of an answered request', `${HEAD}Content-Length: 1000000\r\n\r\n`, 'a', true],
] as const;

test('closes a connection that sends no request, but not one that waits for a response', {
  timeout: 20_000,
}, async (t) => {
  const limitMs = 300;
  const server = createServer((_, response) => setTimeout(() => response.end('answer'), 1.5 * limitMs));
  limitRequestWait(server, limitMs);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const outcomes = CASES.map(async ([what, first, repeated]) => {
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => undefined);
    let received = '';
    socket.on('data', (chunk) => (received += chunk)).write(first);
    const sending = setInterval(() => socket.write(repeated), 20).unref();
    await new Promise((resolve) => socket.on('close', resolve));
    clearInterval(sending);
    return [what, received.endsWith('answer')];
  });
  assert.deepEqual(
    await Promise.all(outcomes),
    CASES.map(([what, , , isAnswered]) => [what, isAnswered]),
  );
});
