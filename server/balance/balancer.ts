import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { IO_LIMITS } from '../../io/limits.ts';
import { BALANCE_LIMITS } from './limits.ts';
import type { Backend, Servers } from './servers.ts';

export interface Balancer {
  /** `https://HOST:PORT`. */
  readonly url: string;
  /** Stops listening and closes every connection. */
  close(): Promise<void>;
}

const SOCKET = {
  allowHalfOpen: true,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: BALANCE_LIMITS.keepAliveMs,
};

/** Forwards TCP connections to `servers` without reading their TLS. Port 0 picks a free one. Errors: those of listen. */
export async function startBalancer(
  servers: Servers,
  { host, port }: { readonly host: string; readonly port: number },
): Promise<Balancer> {
  const clients = new Set<Socket>();
  const server = createServer(SOCKET, (client) => {
    clients.add(client);
    client.on('close', () => clients.delete(client));
    new Relay(client, servers.candidates()).start();
  });
  server.maxConnections = BALANCE_LIMITS.maxConnections;
  await once(server.listen({ host, port, backlog: IO_LIMITS.listenBacklog }), 'listening');
  server.on('error', () => undefined); // A failed accept affects only that client.
  return {
    url: `https://${host.includes(':') ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const client of clients) client.destroy();
      }),
  };
}

/**
 * One client's connection. Until a server answers, the client has sent only its ClientHello, which carries no request.
 * It is therefore safe to send to the next server, also after a server has accepted the connection and then failed.
 */
class Relay {
  readonly #client: Socket;
  readonly #candidates: Backend[];
  #hello: Buffer = Buffer.alloc(0);
  #upstream: Socket | undefined;
  #isAnswered = false;
  #attemptTimer: NodeJS.Timeout | undefined;
  #handshakeTimer: NodeJS.Timeout | undefined;

  constructor(client: Socket, candidates: readonly Backend[]) {
    this.#client = client;
    this.#candidates = [...candidates];
  }

  start(): void {
    const client = this.#client;
    this.#handshakeTimer = setTimeout(() => client.destroy(), BALANCE_LIMITS.handshakeMs);
    client.on('error', () => undefined); // 'close' follows.
    client.on('data', this.#keepHello);
    client.on('end', () => this.#isAnswered || client.destroy());
    client.on('close', () => {
      this.#clearTimers();
      if (this.#isAnswered && client.readableEnded) closeWhenFlushed(this.#upstream);
      else this.#upstream?.destroy();
    });
  }

  readonly #keepHello = (chunk: Buffer): void => {
    this.#hello = Buffer.concat([this.#hello, chunk]);
    if (this.#hello.length > BALANCE_LIMITS.maxReplayBytes) this.#client.destroy();
    else if (this.#upstream === undefined) this.#tryNext();
    else this.#upstream.write(chunk);
  };

  #tryNext(): void {
    const backend = this.#candidates.shift();
    if (backend === undefined || this.#client.destroyed) {
      this.#client.destroy();
      return;
    }
    const upstream = connect({ ...SOCKET, host: backend.host, port: backend.port });
    this.#upstream = upstream;
    backend.sockets.add(upstream);
    const allow = (ms: number): void => {
      clearTimeout(this.#attemptTimer);
      // A ready server is probably busy with the clients of a lost one, and is better than any that is not ready.
      const hasAlternative = (): boolean => this.#candidates.some(({ isReady }) => isReady || !backend.isReady);
      this.#attemptTimer = setTimeout(() => (hasAlternative() ? upstream.destroy() : allow(ms)), ms);
    };
    allow(BALANCE_LIMITS.connectMs);
    upstream.write(this.#hello);
    upstream.on('error', () => undefined); // 'close' follows.
    upstream.once('connect', () => allow(BALANCE_LIMITS.firstAnswerMs));
    upstream.once('data', (answer: Buffer) => this.#splice(upstream, answer));
    upstream.on('end', () => (this.#isAnswered ? closeWhenIdle(this.#client) : upstream.destroy()));
    upstream.on('close', () => {
      backend.sockets.delete(upstream);
      if (!this.#isAnswered) this.#tryNext();
      else closeWhenFlushed(this.#client);
    });
  }

  #splice(upstream: Socket, answer: Buffer): void {
    const client = this.#client;
    this.#isAnswered = true;
    this.#hello = Buffer.alloc(0);
    this.#clearTimers();
    client.off('data', this.#keepHello);
    client.write(answer);
    client.pipe(upstream).pipe(client);
  }

  #clearTimers(): void {
    clearTimeout(this.#attemptTimer);
    clearTimeout(this.#handshakeTimer);
  }
}

function closeWhenIdle(socket: Socket): void {
  socket.setTimeout(BALANCE_LIMITS.lingerMs, () => socket.destroy());
}

function closeWhenFlushed(socket: Socket | undefined): void {
  if (socket === undefined || socket.destroyed) return;
  closeWhenIdle(socket);
  socket.destroySoon();
}
