import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { text as readText } from 'node:stream/consumers';
import { WebSocketServer } from 'ws';
import { exitStatusOf } from '../../../../fault-search/pod/exec.ts';
import { type SpdyStream, serveSpdy } from '../../../../fault-search/pod/spdy.ts';
import { outcomeOf } from './commands.ts';
import type { StreamingUrl } from './runtime.ts';

interface Command {
  readonly cmd?: readonly string[];
  readonly stdin?: boolean;
  readonly stdout?: boolean;
  readonly stderr?: boolean;
}

const COMMANDS = 'v4.channel.k8s.io';
const PORTS = 'portforward.k8s.io';

/**
 * The other end of `exec`, `attach` and `port-forward`, to which kubelets hand connections on: SPDY, and WebSocket for
 * commands, in the versions that containerd speaks.
 */
export async function serveStreams(): Promise<{ readonly urlOf: StreamingUrl; close(): void }> {
  const asked: { readonly kind: string; readonly what: Command }[] = [];
  const sockets = new Set<Duplex>();
  const server: Server = createServer((_, response) => void response.writeHead(400).end('Upgrade request required'));
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    sockets.add(socket);
    socket.on('error', () => undefined).on('close', () => sockets.delete(socket));
    const found = asked[Number(request.url?.split('/').at(-1))];
    if (found === undefined) socket.end('HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n');
    else if (request.headers.upgrade?.toLowerCase() === 'websocket') overWebSocket(request, socket, found.what);
    else void overSpdy(socket, head, found);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    urlOf: (kind, what) => `http://127.0.0.1:${port}/${kind}/${asked.push({ kind, what }) - 1}`,
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

function overWebSocket(request: IncomingMessage, socket: Duplex, { cmd = [] }: Command): void {
  if (!(request.headers['sec-websocket-protocol'] ?? '').split(/,\s*/).includes(COMMANDS)) {
    socket.end('HTTP/1.1 400 Bad Request\r\ncontent-length: 0\r\n\r\n');
    return;
  }
  const server = new WebSocketServer({ noServer: true, handleProtocols: () => COMMANDS });
  server.handleUpgrade(request, socket, Buffer.alloc(0), (webSocket) => {
    const { stdout, stderr, exitCode } = outcomeOf(cmd);
    webSocket.on('error', () => socket.destroy());
    // Channels 1 to 3.
    for (const [i, text] of [stdout, stderr, exitStatusOf(exitCode)].entries())
      webSocket.send(Buffer.concat([Buffer.from([i + 1]), Buffer.from(text)]));
    webSocket.close(1000);
  });
}

async function overSpdy(
  socket: Duplex,
  head: Buffer,
  { kind, what }: { readonly kind: string; readonly what: Command },
): Promise<void> {
  const protocol = kind === 'portforward' ? PORTS : COMMANDS;
  const streams = new Map<string, SpdyStream>();
  const wanted = ['error', ...(['stdin', 'stdout', 'stderr'] as const).filter((name) => what[name] === true)];
  const onStream = (stream: SpdyStream): void => {
    const type = stream.headers.get('streamtype') ?? '';
    if (kind === 'portforward') {
      if (type === 'data') void answerHttp(stream);
      else stream.output.end();
      return;
    }
    streams.set(type, stream);
    if (wanted.every((name) => streams.has(name))) void runCommand(streams, what);
  };
  await serveSpdy(socket, { head, protocol, onStream });
}

async function runCommand(streams: ReadonlyMap<string, SpdyStream>, { cmd = [] }: Command): Promise<void> {
  const stdin = streams.get('stdin')?.input;
  const { stdout, stderr, exitCode } = outcomeOf(cmd, stdin ? await readText(stdin) : '');
  streams.get('stdout')?.output.end(stdout);
  streams.get('stderr')?.output.end(stderr);
  streams.get('error')?.output.end(exitStatusOf(exitCode));
}

/** Every port of a fake Pod has a web server that returns the port number. */
async function answerHttp(stream: SpdyStream): Promise<void> {
  let request = '';
  for await (const chunk of stream.input) {
    request += chunk;
    if (request.includes('\r\n\r\n')) break;
  }
  const body = `port ${stream.headers.get('port')}`;
  stream.output.end(`HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
}
