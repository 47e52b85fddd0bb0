import type { Server, Socket } from 'node:net';
import { chooseMoved } from './balance.ts';

interface Client {
  readonly socket: Socket;
  readonly sinceMs: number;
  readonly dismiss: () => void;
}

/** The connections that a worker has received. */
export class WorkerClients {
  /** Emits the connections. */
  server: Server | undefined;
  readonly #open = new Set<Socket>();
  readonly #movable = new Set<Client>();
  /** They stay open until their watches end. */
  readonly #dismissed = new Set<Client>();

  /** The number of those that may carry new requests. */
  get size(): number {
    return Math.max(0, this.#open.size - this.#dismissed.size);
  }

  accept(socket: Socket): void {
    this.#open.add(socket.once('close', () => this.#open.delete(socket)));
    this.server?.emit('connection', socket);
  }

  /** Called after a handshake. `dismiss` asks the client to use another connection for its later requests. */
  allowMoving(socket: Socket, dismiss: () => void): void {
    const client = { socket, dismiss, sinceMs: performance.now() };
    this.#movable.add(client);
    socket.once('close', () => this.#movable.delete(client) || this.#dismissed.delete(client));
  }

  shed(count: number): void {
    const nowMs = performance.now();
    const trafficOf = ({ socket, sinceMs }: Client): number =>
      (socket.bytesRead + socket.bytesWritten) / (nowMs - sinceMs);
    for (const client of chooseMoved([...this.#movable], count, trafficOf)) this.#dismiss(client);
  }

  dismissAll(): void {
    for (const client of this.#movable) this.#dismiss(client);
  }

  /** Resolves when the connections have closed. */
  async close(): Promise<void> {
    await Promise.all(Array.from(this.#open, (socket) => new Promise((resolve) => socket.once('close', resolve))));
    this.server?.emit('close');
  }

  #dismiss(client: Client): void {
    this.#movable.delete(client);
    this.#dismissed.add(client);
    client.dismiss();
  }
}
