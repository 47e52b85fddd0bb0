import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { type ClientOptions, WebSocket } from 'ws';
import { acceptWebSocket, type WebSocketOptions } from '../../../net/websocket.ts';

const TIMEOUT = { timeout: 30_000 };

async function connect(t: TestContext, options: Partial<WebSocketOptions>, clientOptions: ClientOptions = {}) {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`, clientOptions);
  const [request, socket, head] = await once(server, 'upgrade');
  t.after(() => {
    client.terminate();
    socket.destroy();
    server.close();
  });
  const key = request.headers['sec-websocket-key'];
  const limits = { maxMessageBytes: 1024, highWaterBytes: 1024 };
  const connection = acceptWebSocket(socket, { key, head, headers: {}, onMessage() {}, ...limits, ...options });
  assert.ok(connection);
  await once(client, 'open');
  return { client, connection };
}

test(
  'a client that stops reading blocks the sender, and receives every message before the close',
  TIMEOUT,
  async (t) => {
    const { client, connection } = await connect(t, {});
    let [sent, received] = [1, 0];
    client.on('message', () => received++);
    client.pause();
    while (connection.send(Buffer.alloc(256 * 1024), { isText: false }))
      assert.ok(sent++ < 1000, 'the queue is bounded');
    connection.close();
    client.resume();
    const [[code]] = await Promise.all([once(client, 'close'), connection.drained()]);
    assert.deepEqual([code, received], [1000, sent]);
  },
);

test('a client that does not answer pings is dropped', TIMEOUT, async (t) => {
  const { client } = await connect(t, { keepAlive: { intervalMs: 20, timeoutMs: 10 } }, { autoPong: false });
  const [code] = await once(client, 'close');
  assert.equal(code, 1006);
});
