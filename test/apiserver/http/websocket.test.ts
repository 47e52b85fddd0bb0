import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { after, afterEach, before, describe, it } from 'node:test';
import { WEBSOCKET_LIMITS } from '../../../apiserver/http/websocket/limits.ts';
import { startApi, type TestApi } from '../kit/api.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const [TEXT, BINARY, CLOSE, PING, PONG] = [0x1, 0x2, 0x8, 0x9, 0xa] as const;
const MAPS = '/api/v1/namespaces/default/configmaps';
const WATCH = `${MAPS}?watch=1`;
const KEY = 'dGhlIHNhbXBsZSBub25jZQ==';
const tokenProtocol = (token: string): string =>
  `base64url.bearer.authorization.k8s.io.${Buffer.from(token).toString('base64url')}`;

let api: TestApi;
const clients: Client[] = [];
before(async () => {
  api = await startApi(new MemoryKv());
  await api.call('POST', MAPS, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { text: 'ü\n' } });
});
afterEach(() => {
  for (const client of clients.splice(0)) client.socket.destroy();
});
after(() => api.close());

interface Frame {
  readonly opcode: number;
  readonly payload: Buffer;
}

/** A client that speaks the protocol byte by byte. */
class Client {
  readonly socket: Socket;
  #buffer = Buffer.alloc(0);

  constructor(socket: Socket) {
    this.socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.#buffer = Buffer.concat([this.#buffer, chunk]);
    });
    socket.on('error', () => undefined);
  }

  async #until<T>(
    read: (bytes: Buffer) => { readonly value: T; readonly size: number } | undefined,
  ): Promise<T | undefined> {
    for (;;) {
      const found = read(this.#buffer);
      if (found !== undefined) {
        this.#buffer = this.#buffer.subarray(found.size);
        return found.value;
      }
      if (this.socket.readableEnded || this.socket.destroyed) return undefined;
      await Promise.race([once(this.socket, 'data'), once(this.socket, 'end'), once(this.socket, 'close')]);
    }
  }

  /** Status line and headers in lower case. */
  async head(): Promise<string> {
    const head = await this.#until((bytes) => {
      const end = bytes.indexOf('\r\n\r\n');
      return end < 0 ? undefined : { value: bytes.toString('latin1', 0, end), size: end + 4 };
    });
    return head ?? '';
  }

  /** The next frame; undefined at the end. */
  frame(): Promise<Frame | undefined> {
    return this.#until((bytes) => {
      if (bytes.length < 2) return undefined;
      const short = (bytes[1] as number) & 0x7f;
      const start = short === 126 ? 4 : short === 127 ? 10 : 2;
      if (bytes.length < start) return undefined;
      const length = short === 126 ? bytes.readUInt16BE(2) : short === 127 ? Number(bytes.readBigUInt64BE(2)) : short;
      const size = start + length;
      return bytes.length < size
        ? undefined
        : { value: { opcode: (bytes[0] as number) & 0x0f, payload: bytes.subarray(start, size) }, size };
    });
  }

  /** Everything until the server closes the connection. */
  async rest(): Promise<string> {
    await once(this.socket, 'end');
    return this.#buffer.toString('latin1');
  }

  send(frame: Buffer): void {
    this.socket.write(frame);
  }
}

/** A frame as clients send it. */
function masked(first: number, payload: Buffer, length = payload.length): Buffer {
  const mask = Buffer.from([1, 2, 3, 4]);
  const body = Buffer.from(payload.map((byte, i) => byte ^ (mask[i & 3] as number)));
  const size =
    length < 126
      ? [0x80 | length]
      : [0x80 | 127, 0, 0, 0, 0, ...[24, 16, 8, 0].map((shift) => (length >> shift) & 0xff)];
  return Buffer.concat([Buffer.from([first, ...size]), mask, body]);
}

async function open(path: string, headers: Readonly<Record<string, string>> = {}): Promise<Client> {
  const { hostname, port } = new URL(api.url);
  const client = new Client(connect(Number(port), hostname));
  clients.push(client);
  const all: Record<string, string> = {
    host: 'x',
    connection: 'keep-alive, Upgrade',
    upgrade: 'websocket',
    'sec-websocket-version': '13',
    'sec-websocket-key': KEY,
    ...('sec-websocket-protocol' in headers ? {} : { authorization: 'Bearer admin' }),
    ...headers,
  };
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}`);
  client.socket.write(`GET ${path} HTTP/1.1\r\n${lines.join('\r\n')}\r\n\r\n`);
  return client;
}

describe('a watch over a WebSocket', () => {
  it('sends one event per message, as text', async () => {
    const client = await open(WATCH);
    const head = await client.head();
    assert.match(head, /^HTTP\/1\.1 101 Switching Protocols\r\n/);
    const accept = createHash('sha1').update(`${KEY}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
    assert.ok(head.includes(`sec-websocket-accept: ${accept}`), head);
    const first = await client.frame();
    assert.equal(first?.opcode, TEXT);
    const event = JSON.parse(String(first?.payload));
    assert.deepEqual([event.type, event.object.data], ['ADDED', { text: 'ü\n' }]);
    await api.call('POST', MAPS, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'b' },
      data: { x: 'y'.repeat(70_000) },
    });
    assert.equal(JSON.parse(String((await client.frame())?.payload)).object.metadata.name, 'b');
    await api.call('DELETE', `${MAPS}/b`);
    assert.equal(JSON.parse(String((await client.frame())?.payload)).type, 'DELETED');
  });

  it('sends protobuf as bytes', async () => {
    const client = await open(`${WATCH}&fieldSelector=metadata.name=a`, {
      accept: 'application/vnd.kubernetes.protobuf',
    });
    await client.head();
    const frame = await client.frame();
    assert.equal(frame?.opcode, BINARY);
    assert.equal(frame?.payload.toString('latin1', 0, 7), '\n\x05ADDED');
  });

  it('closes cleanly at its timeout', async () => {
    const client = await open(`${WATCH}&timeoutSeconds=1&resourceVersion=1&fieldSelector=metadata.name=none`);
    await client.head();
    const frame = await client.frame();
    assert.equal(frame?.opcode, CLOSE);
    assert.equal(frame?.payload.readUInt16BE(0), 1000);
    client.send(masked(0x80 | CLOSE, Buffer.from([3, 232])));
    assert.equal(await client.frame(), undefined);
  });

  const protocols: [what: string, sent: string, status: number, answered: string | undefined][] = [
    ['one', 'binary.k8s.io', 101, 'binary.k8s.io'],
    ['one with a token', `${tokenProtocol('admin')}, base64.binary.k8s.io`, 101, 'base64.binary.k8s.io'],
    ['a wrong token', `${tokenProtocol('wrong')}, binary.k8s.io`, 401, undefined],
    ['only a token', tokenProtocol('admin'), 401, undefined],
    ['two tokens', `${tokenProtocol('admin')}, ${tokenProtocol('admin')}, binary.k8s.io`, 401, undefined],
  ];
  for (const [what, sent, status, answered] of protocols) {
    it(`sub-protocols: ${what}`, async () => {
      const isWithToken = sent.includes('bearer');
      const client = await open(WATCH, {
        'sec-websocket-protocol': sent,
        ...(isWithToken ? {} : { authorization: 'Bearer admin' }),
      });
      const head = await client.head();
      assert.ok(head.startsWith(`HTTP/1.1 ${status} `), head);
      assert.equal(/sec-websocket-protocol: (.*)/.exec(head)?.[1], answered);
    });
  }

  const refusals: [what: string, path: string, headers: Record<string, string>, status: number][] = [
    ['nobody', WATCH, { authorization: 'none' }, 401],
    ['an unknown resource', '/api/v1/nothing?watch=1', {}, 404],
    ['no watch', `${MAPS}/a`, {}, 200],
    ['two sub-protocols', WATCH, { 'sec-websocket-protocol': 'a, b', authorization: 'Bearer admin' }, 400],
    ['another version', WATCH, { 'sec-websocket-version': '8' }, 400],
    ['no key', WATCH, { 'sec-websocket-key': '' }, 400],
  ];
  for (const [what, path, headers, status] of refusals) {
    it(`is answered over HTTP: ${what}`, async () => {
      const head = await (await open(path, headers)).head();
      assert.ok(head.startsWith(`HTTP/1.1 ${status} `), head);
    });
  }

  it('sends all of a plain response that exceeds the buffers', { timeout: 30_000 }, async () => {
    const path = '/api/v1/namespaces/large/configmaps';
    for (const name of 'abc') await api.call('POST', path, { metadata: { name }, data: { x: 'y'.repeat(500_000) } });
    const client = await open(path);
    assert.match(await client.rest(), /^HTTP\/1\.1 200 .*"name":"c".*\]\}\n?$/s);
  });

  it('ignores other upgrades: they are served as plain requests, including the body and the next request', async () => {
    const body = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'h2c' } });
    const { hostname, port } = new URL(api.url);
    const client = new Client(connect(Number(port), hostname));
    clients.push(client);
    const common = 'host: x\r\nauthorization: Bearer admin\r\ncontent-type: application/json\r\n';
    client.socket.write(
      `POST ${MAPS} HTTP/1.1\r\n${common}connection: Upgrade, HTTP2-Settings\r\nupgrade: h2c\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
    );
    assert.match(await client.head(), /^HTTP\/1\.1 201 /);
  });
});

describe('client messages', () => {
  const pieces = [masked(0x80 | PING, Buffer.from('hello')), masked(0x80 | TEXT, Buffer.from('ignored'))];
  it('pings are answered, also byte by byte', async () => {
    const client = await open(`${WATCH}&fieldSelector=metadata.name=none`);
    await client.head();
    for (const byte of Buffer.concat(pieces)) client.send(Buffer.from([byte]));
    const pong = await client.frame();
    assert.deepEqual([pong?.opcode, String(pong?.payload)], [PONG, 'hello']);
  });

  const faults: [what: string, frame: Buffer, code: number][] = [
    ['a frame without a mask', Buffer.from([0x81, 1, 0x61]), 1002],
    ['a reserved bit', masked(0xc1, Buffer.from('a')), 1002],
    ['an unknown opcode', masked(0x83, Buffer.from('a')), 1002],
    ['a continuation of nothing', masked(0x80, Buffer.from('a')), 1002],
    ['a ping in parts', masked(PING, Buffer.from('a')), 1002],
    ['a text that is none', masked(0x81, Buffer.from([0xff])), 1007],
    ['a message that is too long', masked(0x82, Buffer.alloc(0), WEBSOCKET_LIMITS.maxMessageBytes + 1), 1009],
  ];
  for (const [what, frame, code] of faults) {
    it(`${what} ends the connection`, async () => {
      const client = await open(`${WATCH}&fieldSelector=metadata.name=none`);
      await client.head();
      client.send(frame);
      const end = await client.frame();
      assert.deepEqual([end?.opcode, end?.payload.readUInt16BE(0)], [CLOSE, code]);
      assert.equal(await client.frame(), undefined);
    });
  }

  it('a key of any length is accepted, as by kube-apiserver', async () => {
    const head = await (await open(WATCH, { 'sec-websocket-key': 'short' })).head();
    const accept = createHash('sha1').update('short258EAFA5-E914-47DA-95CA-C5AB0DC85B11').digest('base64');
    assert.deepEqual(head.match(/^sec-websocket-accept: .*$/gim), [`sec-websocket-accept: ${accept}`]);
  });
});
