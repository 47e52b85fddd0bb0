import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { Pipe } from '../../fault-injection/pipe.ts';

/**
 * The public port of a server in this process. It does to connections what the kernel does when a process is stopped
 * or killed: they fall silent, or are reset.
 */
export class Gate {
  readonly #server: Server;
  readonly #lines = new Map<Socket, { readonly inner: Socket; readonly pipes: readonly Pipe[] }>();
  readonly #isFrozen: () => boolean;

  constructor(innerUrl: string, isFrozen: () => boolean) {
    this.#isFrozen = isFrozen;
    this.#server = createServer({ noDelay: true }, (client) =>
      this.#carry(client, connect({ ...addressOf(innerUrl), noDelay: true })),
    );
  }

  /** Errors: those of listen. */
  async open(url: string): Promise<void> {
    await once(this.#server.listen(addressOf(url)), 'listening');
    this.#server.on('error', () => undefined); // A failed accept affects only that client.
  }

  /** Forwards the bytes that waited while the server was frozen. */
  pump(): void {
    for (const { pipes } of this.#lines.values()) for (const pipe of pipes) pipe.pump();
  }

  /** Refuses new connections. Open ones end when the server closes them. */
  close(): void {
    this.#server.close();
  }

  /** Refuses new connections and resets the open ones. */
  reset(): void {
    this.close();
    for (const [client, { inner }] of this.#lines) {
      // A Unix socket has no reset.
      if (client.localPort === undefined) client.destroy();
      else if (!client.destroyed) client.resetAndDestroy();
      inner.destroy();
    }
  }

  #carry(client: Socket, inner: Socket): void {
    const way = { isCut: this.#isFrozen, delayMs: () => 0 };
    this.#lines.set(client, { inner, pipes: [new Pipe(client, inner, way), new Pipe(inner, client, way)] });
    for (const socket of [client, inner]) {
      socket.on('error', () => undefined); // 'close' follows.
      socket.on('close', () => client.closed && inner.closed && this.#lines.delete(client));
    }
  }
}

function addressOf(url: string): { readonly path: string } | { readonly host: string; readonly port: number } {
  if (url.startsWith('unix://')) return { path: url.slice('unix://'.length) };
  const { hostname: host, port } = new URL(url);
  return { host, port: Number(port) };
}
