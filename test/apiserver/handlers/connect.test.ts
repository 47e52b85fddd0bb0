import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { WebSocket } from 'ws';
import { createCa, issueServing } from '../../../pki/certificate.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

const PODS = '/api/v1/namespaces/default/pods';

/** Starts a kubelet that reports the request it received, and echoes its input after an upgrade. */
async function startKubelet(): Promise<{ readonly server: Server; readonly port: number }> {
  const { certificatePem: cert, keyPem: key } = issueServing(
    createCa('kubelets', Date.now()),
    { commonName: 'node' },
    ['127.0.0.1'],
    Date.now(),
  );
  const server = createServer({ cert, key }, (request, response) => {
    if (request.url?.includes('/broken') === true) response.writeHead(500).end('no such thing');
    else response.end(`asked for ${request.url}`);
  });
  server.on('upgrade', (request, socket: Socket, head: Buffer) => {
    if (request.url?.startsWith('/attach') === true) {
      socket.end('HTTP/1.1 403 Forbidden\r\ncontent-length: 2\r\n\r\nno');
      return;
    }
    if (request.url?.includes('redirect') === true) {
      socket.end('HTTP/1.1 302 Found\r\nlocation: /other\r\ncontent-length: 0\r\n\r\n');
      return;
    }
    const protocol = request.headers['x-stream-protocol-version'];
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: ${request.headers.upgrade}\r\nx-stream-protocol-version: ${protocol}\r\n\r\n`,
    );
    socket.write(`${request.url} `);
    if (head.length > 0) socket.write(head);
    socket.pipe(socket);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { server, port: (server.address() as AddressInfo).port };
}

describe('requests that a kubelet serves', () => {
  let server: WholeServer;
  let kubelet: Awaited<ReturnType<typeof startKubelet>>;
  before(async () => {
    [server, kubelet] = await Promise.all([startWholeServer(), startKubelet()]);
    await server.send('POST', '/api/v1/nodes', { metadata: { name: 'node-1' } });
    const status = {
      addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
      daemonEndpoints: { kubeletEndpoint: { Port: kubelet.port } },
    };
    const written = await server.send(
      'PATCH',
      '/api/v1/nodes/node-1/status',
      { status },
      { 'content-type': 'application/merge-patch+json' },
    );
    assert.equal(written.code, 200);
    for (const [name, container, node] of [
      ['web', 'main', 'node-1'],
      ['bad', 'broken', 'node-1'],
      ['waiting', 'main', undefined],
    ] as const) {
      const spec = { containers: [{ name: container, image: 'x' }], ...(node === undefined ? {} : { nodeName: node }) };
      assert.equal((await server.send('POST', PODS, { metadata: { name }, spec })).code, 201);
    }
  });
  after(async () => {
    kubelet.server.closeAllConnections();
    kubelet.server.close();
    await server.close();
  });

  it('are logs, with the requested lines', async () => {
    const logs = await server.send('GET', `${PODS}/web/log?tailLines=5&follow=true`);
    assert.deepEqual(
      [logs.code, logs.body],
      [200, 'asked for /containerLogs/default/web/main?follow=true&tailLines=5'],
    );
    assert.equal((await server.send('GET', `${PODS}/waiting/log`)).code, 204);
    const broken = await server.send('GET', `${PODS}/bad/log`);
    assert.deepEqual([broken.code, broken.body.message], [500, 'Internal error occurred: no such thing']);
  });

  it('are logs over a WebSocket, as bytes or base64', async () => {
    const read = async (protocols: string[]): Promise<readonly string[]> => {
      const socket = new WebSocket(
        `${server.url.replace('https', 'wss')}${PODS}/web/log?tailLines=1`,
        protocols,
        server.tls,
      );
      const messages: string[] = [];
      socket.on('message', (data, isBinary) => messages.push(`${isBinary ? 'bytes' : 'text'} ${data}`));
      await once(socket, 'close', { signal: AbortSignal.timeout(30_000) });
      return [socket.protocol, ...messages];
    };
    const log = 'asked for /containerLogs/default/web/main?tailLines=1';
    assert.deepEqual(await read([]), ['', 'bytes ', `bytes ${log}`]);
    assert.deepEqual(await read(['other', 'binary.k8s.io']), ['binary.k8s.io', 'bytes ', `bytes ${log}`]);
    assert.deepEqual(await read(['base64.binary.k8s.io']), ['base64.binary.k8s.io', 'text ', `text ${btoa(log)}`]);
    await assert.rejects(read(['other']), /400/);
  });

  it('are rejected without an upgrade, without a node, and for a missing container', async () => {
    for (const [path, message] of [
      ['web/exec?command=ls', 'Upgrade request required'],
      ['waiting/exec?command=ls', 'pod waiting does not have a host assigned'],
      ['waiting/portforward', 'pod waiting does not have a host assigned'],
      ['web/attach?container=x', 'container x is not valid for pod web'],
    ]) {
      const answer = await server.send('POST', `${PODS}/${path}`);
      assert.deepEqual([answer.code, answer.body.message], [400, message]);
    }
  });

  it('are streams into containers, whatever protocol they are in', async () => {
    const answer = await upgraded(server, `${PODS}/web/exec?command=ls&command=-l&stdout=1`, 'hello');
    assert.match(answer, /^HTTP\/1\.1 101 Switching Protocols\r\n/);
    assert.match(answer, /x-stream-protocol-version: v5, v4/);
    assert.match(answer, /\/exec\/default\/web\/main\?output=1&command=ls&command=-l hello$/);
  });

  it('go through the proxy of a node to other machines only', async () => {
    const hostname = (address: string) =>
      server.send(
        'PATCH',
        '/api/v1/nodes/node-1/status',
        { status: { addresses: [{ type: 'Hostname', address }] } },
        { 'content-type': 'application/merge-patch+json' },
      );
    assert.equal((await hostname('localhost')).code, 200);
    const answer = await server.send('GET', '/api/v1/nodes/node-1/proxy/metrics');
    assert.deepEqual([answer.code, answer.body.message], [400, 'address not allowed']);
    // Log requests go to the kubelet at any address.
    assert.equal((await server.send('GET', `${PODS}/web/log`)).code, 200);
    assert.equal((await hostname('127.0.0.1')).code, 200);
  });

  it("do not pass on a kubelet's redirect", async () => {
    const answer = await upgraded(server, `${PODS}/web/exec?command=redirect`, '');
    assert.match(answer, /^HTTP\/1\.1 500 [\s\S]*invalid upgrade response: status code 302/);
  });

  it('return the error of the kubelet', async () => {
    const answer = await upgraded(server, `${PODS}/web/attach?stdout=1`, '');
    assert.match(answer, /^HTTP\/1\.1 403 Forbidden\r\n[\s\S]*no$/);
  });
});

/** Upgrades to SPDY, sends `text`, and returns the reply. */
async function upgraded({ url, tls }: WholeServer, path: string, text: string): Promise<string> {
  const { hostname, port } = new URL(url);
  const socket = connectTls({ host: hostname, port: Number(port), ...tls });
  await once(socket, 'secureConnect');
  const head = [
    'connection: Upgrade',
    'upgrade: SPDY/3.1',
    'x-stream-protocol-version: v5',
    'x-stream-protocol-version: v4',
    'content-length: 0',
  ];
  socket.write(`POST ${path} HTTP/1.1\r\nhost: ${hostname}\r\n${head.join('\r\n')}\r\n\r\n`);
  let answer = '';
  const isComplete = (): boolean => (text === '' ? answer.endsWith('no') : answer.endsWith(text));
  let isSaid = text === '';
  const timer = setTimeout(() => socket.destroy(new Error(`no whole answer in time: ${answer}`)), 20_000);
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    answer += chunk.toString('latin1');
    if (!isSaid && answer.includes('\r\n\r\n')) socket.write(text);
    isSaid ||= answer.includes('\r\n\r\n');
    if (isComplete()) break;
  }
  clearTimeout(timer);
  return answer;
}
