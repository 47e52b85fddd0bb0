import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { it, type TestContext } from 'node:test';
import { setImmediate as loopTurn } from 'node:timers/promises';
import { HTTP_LIMITS } from '../../../apiserver/http/limits.ts';
import { Pipeline } from '../../../apiserver/http/pipelining.ts';

const TIMEOUT = { timeout: 30_000 };
const get = (path: string, line = ''): string => `GET ${path} HTTP/1.1\r\nhost: a\r\n${line}\r\n`;

/** Starts a server, and returns its port and the most requests that were parsed but not served. */
async function listen(t: TestContext, handle: RequestListener) {
  const seen = { waiting: 0, mostWaiting: 0 };
  let pipeline: Pipeline;
  const server = createServer((request, response) => {
    seen.mostWaiting = Math.max(seen.mostWaiting, ++seen.waiting);
    pipeline.serveInOrder(response, () => {
      seen.waiting--;
      handle(request, response);
    });
  }).on('connection', (socket) => {
    pipeline = new Pipeline(socket, undefined);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close().closeAllConnections());
  return { port: (server.address() as AddressInfo).port, seen };
}

it('a thousand pipelined requests are served in order, and few are parsed ahead', TIMEOUT, async (t) => {
  const { port, seen } = await listen(t, ({ url }, response) => void loopTurn().then(() => response.end(url)));
  const paths = Array.from({ length: 1000 }, (_, i) => `/path-${i}`);
  const socket = connect(port, '127.0.0.1');
  socket.write(paths.map((path) => get(path)).join('') + get('/', 'connection: close\r\n'));
  assert.deepEqual(String(await buffer(socket)).match(/\/path-\d+/g), paths);
  assert.ok(seen.mostWaiting <= HTTP_LIMITS.parsedInputBytes / get('/').length + 1, `${seen.mostWaiting} waited`);
});

for (const [event, count, ends] of [
  ['its client leaves', 1000, true],
  ['too much input waits', HTTP_LIMITS.maxPipelinedBytes / 10, false],
] as const)
  it(`an endless response before pipelined requests is closed when ${event}`, TIMEOUT, async (t) => {
    const responses = new EventEmitter();
    const { port } = await listen(t, (_, response) => response.on('close', () => responses.emit('close')).write('a'));
    const closed = once(responses, 'close');
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    t.after(() => socket.destroy());
    socket.once('data', () => ends && socket.end()).write(get('/').repeat(count));
    assert.deepEqual(await closed, []);
  });

it('a long body arrives whole and in order', TIMEOUT, async (t) => {
  const { port } = await listen(t, async (request, response) => response.end(await buffer(request)));
  const body = randomBytes(3_000_000);
  const response = await fetch(`http://127.0.0.1:${port}`, { method: 'POST', body });
  assert.ok(body.equals(Buffer.from(await response.arrayBuffer())));
});
