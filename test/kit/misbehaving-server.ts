import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createSecureContext, TLSSocket } from 'node:tls';
import { gzipSync } from 'node:zlib';

/** What a server does with a connection. */
export interface Misbehaviour {
  /** When it acts. Default: once the head of the request has arrived. */
  readonly stage?: 'accept' | 'handshake';
  /** The bytes that it sends first, as Latin-1. */
  readonly sends?: string;
  /** What it does next. `flood` and `drip` send `repeats` without end, quickly or slowly. */
  readonly next: 'close' | 'reset' | 'wait' | 'flood' | 'drip';
  readonly repeats?: string;
}

const OK = 'HTTP/1.1 200 OK\r\n';
const CHUNKED = `${OK}transfer-encoding: chunked\r\n\r\n`;
const UPGRADE = 'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n';
const FILLER = 'x'.repeat(0x10000);

/** Returns a complete response, after which the client must close the connection. */
export const answering = (status: number | string, body = '', ...headers: readonly string[]): Misbehaviour => ({
  sends: [`HTTP/1.1 ${status} X`, ...headers, 'connection: close', `content-length: ${body.length}`, '', body].join(
    '\r\n',
  ),
  next: 'wait',
});

/** Misbehaviours by their effect on a client, and then by name. */
export const MISBEHAVIOURS = {
  /** The client can detect that no valid response will come. */
  broken: {
    'a reset at once': { stage: 'accept', next: 'reset' },
    'a reset in the handshake': { stage: 'handshake', next: 'reset' },
    'a close in the handshake': { stage: 'handshake', next: 'close' },
    'another protocol': { stage: 'handshake', sends: 'SSH-2.0-other\r\n', next: 'wait' },
    'a reset after the request': { next: 'reset' },
    'a close after the request': { next: 'close' },
    'a reset in the headers': { sends: `${OK}a: `, next: 'reset' },
    'endless 1xx': {
      next: 'flood',
      repeats: 'HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 100 Continue\r\n\r\n'.repeat(99),
    },
    'endless headers': { sends: OK, next: 'flood', repeats: `a: ${FILLER}\r\n` },
    'a 101 without a protocol': { sends: 'HTTP/1.1 101 X\r\n\r\n', next: 'wait' },
    'status 000': answering('000'),
    'status 099': answering('099'),
    'status 1000': answering(1000),
    'a control character in a header': answering(200, '', 'a: \x01'),
    'a pseudo-header': answering(200, '', ':status: 500'),
    'two lengths': answering(200, '', 'content-length: 7'),
    'a negative length': { sends: `${OK}content-length: -1\r\n\r\n`, next: 'wait' },
  },
  /** The head of the response never ends. */
  stalled: {
    'silence in the handshake': { stage: 'handshake', next: 'wait' },
    'silence after the request': { next: 'wait' },
    'slow headers': { sends: `${OK}a: `, next: 'drip', repeats: 'x' },
  },
  upgraded: {
    'an upgrade and a reset': { sends: UPGRADE, next: 'reset' },
    'an upgrade and silence': { sends: UPGRADE, next: 'wait' },
    'an upgrade and a flood': { sends: UPGRADE, next: 'flood', repeats: FILLER },
  },
  /** The body of a 200 breaks off. */
  truncated: {
    'a reset in the body': { sends: `${CHUNKED}1\r\n{\r\n`, next: 'reset' },
    'a body below its length': { sends: `${OK}content-length: 999999999999\r\n\r\n{}`, next: 'close' },
    'a malformed chunk': { sends: `${CHUNKED}1\r\n{\r\nzz\r\n`, next: 'wait' },
  },
  /** The body of a 200 never ends, and stays small. */
  slow: {
    'silence in the body': { sends: CHUNKED, next: 'wait' },
    'a slow body': { sends: CHUNKED, next: 'drip', repeats: '1\r\n \r\n' },
  },
  endless: {
    'an endless body': { sends: CHUNKED, next: 'flood', repeats: `10000\r\n${FILLER}\r\n` },
  },
  /** A complete response whose status is no success. */
  refused: {
    'status 999': answering(999),
    'a redirect': answering(307, '', 'location: /redirected'),
  },
  /** A complete 200 that is of no use as a document. */
  useless: {
    'large headers': answering(200, '[]', `a: ${'x'.repeat(40_000)}`),
    'headers of a connection': answering(
      200,
      '[]',
      'upgrade: h2c',
      'te: x',
      'trailer: a',
      'keep-alive: 1',
      'date: \xff',
    ),
    'a body beyond its length': { sends: `${answering(200, '[]').sends}and more`, next: 'wait' },
    'bytes after the response': { sends: `${OK}content-length: 2\r\n\r\n[]`, next: 'drip', repeats: 'x' },
    'a compressed gigabyte': answering(
      200,
      gzipSync(Buffer.alloc(2 ** 20))
        .toString('latin1')
        .repeat(1024),
      'content-encoding: gzip',
    ),
    'damaged compression': answering(200, '[]', 'content-encoding: gzip'),
    'JSON null': answering(200, 'null'),
    'JSON of a wrong shape': answering(
      200,
      '{"kind":{"toString":1},"resources":[{"name":"a","verbs":1}],"items":1,"keys":1}',
    ),
    'deep JSON': answering(200, `${'{"keys":'.repeat(20_000)}1${'}'.repeat(20_000)}`),
  },
} as const satisfies Record<string, Record<string, Misbehaviour>>;

export type Effect = keyof typeof MISBEHAVIOURS;

export interface MisbehavingServer {
  readonly port: number;
  /** Applies to the connections that are accepted from now on. */
  behaviour: Misbehaviour;
  /** Called each time the server has begun to misbehave. */
  onAct: () => void;
  /** The first bytes of each request. */
  readonly requests: string[];
  readonly connections: ReadonlySet<Socket>;
  close(): void;
}

/** Starts an HTTP/1.1 server on a free port of the loopback interface, with TLS if it is given a key and certificate. */
export async function startMisbehavingServer(tls?: {
  readonly key: string;
  readonly cert: string;
}): Promise<MisbehavingServer> {
  const secureContext = tls && createSecureContext(tls);
  const connections = new Set<Socket>();
  const listener = createServer({ noDelay: true }, (tcp) => {
    const { behaviour, onAct } = server;
    const isSecured = secureContext !== undefined && behaviour.stage === undefined;
    const socket = isSecured ? new TLSSocket(tcp, { isServer: true, secureContext }) : tcp;
    connections.add(socket);
    const drop = (): void => void socket.destroy();
    socket
      .on('error', drop)
      .on('end', drop)
      .on('close', () => connections.delete(socket));
    const act = (request?: Buffer): void => {
      if (behaviour.stage === undefined) server.requests.push(String(request));
      socket.write(behaviour.sends ?? '', 'latin1', () => carryOn(behaviour, socket, tcp));
      onAct();
    };
    if (behaviour.stage === 'accept') act();
    else socket.once('data', act);
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const server: MisbehavingServer = {
    port: (listener.address() as AddressInfo).port,
    behaviour: { next: 'close' },
    onAct: () => undefined,
    requests: [],
    connections,
    close: () => {
      listener.close();
      for (const socket of connections) socket.destroy();
    },
  };
  return server;
}

/** The pause between slow bytes, and before a reset, which could otherwise discard the bytes before it. */
const PAUSE_MS = 5;

function carryOn({ next, repeats = '' }: Misbehaviour, socket: Socket, tcp: Socket): void {
  const repeat = (): void => {
    if (socket.writable)
      socket.write(repeats, () => (next === 'drip' ? setTimeout(repeat, PAUSE_MS) : setImmediate(repeat)));
  };
  if (next === 'close') socket.end();
  else if (next === 'reset') setTimeout(() => socket.destroyed || tcp.resetAndDestroy(), PAUSE_MS);
  else if (next !== 'wait') repeat();
}
