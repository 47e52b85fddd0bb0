import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { it, type TestContext } from 'node:test';
import { setImmediate as loopTurn } from 'node:timers/promises';
import { readInTurns } from '../../../apiserver/http/input-turns.ts';

const TIMEOUT = { timeout: 30_000 };

async function listen(t: TestContext, admit: () => Promise<void>, handle: RequestListener): Promise<number> {
  const server = createServer(handle).on('connection', (socket) => readInTurns(socket, { admit }));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

it('many pipelined requests are parsed only in a turn, and a single one at once', TIMEOUT, async (t) => {
  const events: string[] = [];
  const admit = async (): Promise<void> => {
    await loopTurn();
    events.push('turn');
  };
  const port = await listen(t, admit, ({ url = '' }, response) => {
    if (events.at(-1) !== url) events.push(url);
    response.end();
  });
  const head = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: a\r\n`;
  const socket = connect(port, '127.0.0.1');
  socket.write(`${head('/one')}\r\n`);
  await once(socket, 'data');
  socket.write(`${`${head('/many')}\r\n`.repeat(100)}${head('/last')}connection: close\r\n\r\n`);
  await once(socket, 'close');
  assert.deepEqual(events, ['/one', 'turn', '/many', '/last']);
});

it('a long body arrives whole and in order', TIMEOUT, async (t) => {
  const port = await listen(
    t,
    () => loopTurn(),
    async (request, response) => response.end(await buffer(request)),
  );
  const body = randomBytes(3_000_000);
  const response = await fetch(`http://127.0.0.1:${port}`, { method: 'POST', body });
  assert.ok(body.equals(Buffer.from(await response.arrayBuffer())));
});
