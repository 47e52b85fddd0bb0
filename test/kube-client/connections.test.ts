import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { freePorts } from '../../io/node/free-ports.ts';
import { type HttpRequest, type HttpResponse, sendOnce } from '../../kube-client/connections.ts';

/** Sends a request to a server that writes `response`, and keeps the connection open. */
async function receive(response: string, request: Partial<HttpRequest> = {}): Promise<HttpResponse> {
  const server = createServer((socket) =>
    socket.on('error', () => undefined).once('data', () => socket.write(response)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return sendOnce({}, { url, timeoutMs: 60_000, maxBytes: 4, ...request }).finally(() => server.close());
}

const OK = 'HTTP/1.1 200 OK\r\n';

test('a misbehaving server fails the request', async () => {
  for (const [response, request, message] of [
    ['HTTP/1.1 101 X\r\nconnection: upgrade\r\nupgrade: x\r\n\r\n', {}, /tried to switch protocol/],
    ['HTTP/1.1 102 X\r\n\r\n'.repeat(1_000), {}, /too many 1xx/],
    [`${OK}\r\n12345`, {}, /too large/],
    [`${OK}\r\n12345`, { onLine: () => undefined }, /too large/],
  ] as const)
    await assert.rejects(receive(response, request), { name: 'NoResponse', message, wasSent: true });
  await assert.rejects(receive(`${OK}\r\n1`, { timeoutMs: 100 }), { code: 'ETIMEDOUT' });
});

test('a refused request was not sent', async () => {
  const url = `https://127.0.0.1:${(await freePorts(1))[0]}`;
  await assert.rejects(sendOnce({}, { url, timeoutMs: 60_000 }), { wasSent: false });
});

test('the limit of a stream applies to each line', async () => {
  const lines: string[] = [];
  const body = '4\r\nab\nc\r\n5\r\nd\nef\n\r\n0\r\n\r\n';
  await receive(`${OK}transfer-encoding: chunked\r\n\r\n${body}`, { onLine: (line) => lines.push(line) });
  assert.deepEqual(lines, ['ab', 'cd', 'ef']);
});
