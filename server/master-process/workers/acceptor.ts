import { createServer, type Socket } from 'node:net';
import { AddressQueue } from '../../../apiserver/http/address-queue.ts';
import { HTTP_LIMITS } from '../../../apiserver/http/limits.ts';
import { type ListenAddress, openOwnPort } from '../../../apiserver/http/port.ts';
import { chooseWorker, countSurplus } from './balance.ts';
import { WORKER_LIMITS } from './limits.ts';
import type { WorkerProcess } from './worker-process.ts';

/** Accepts the port's connections, and passes each to a worker without reading from it. */
export class Acceptor {
  readonly #server = createServer({ pauseOnConnect: true }, (socket) => this.#add(socket));
  readonly #queue = new AddressQueue<{ readonly socket: Socket; readonly address: string }>();
  readonly #serving: () => readonly WorkerProcess[];
  /** Node passes one socket at a time to a process. This has the start of each transfer. */
  readonly #transfers = new Map<WorkerProcess, number>();
  readonly #retry = setTimeout(() => this.#dispatch(), WORKER_LIMITS.handOverMs).unref();

  /** `serving` returns the workers that should get connections. */
  constructor(serving: () => readonly WorkerProcess[]) {
    this.#serving = serving;
  }

  /** Returns the port. Errors: those of listen(). */
  async listen(address: ListenAddress): Promise<number> {
    const { port } = await openOwnPort(this.#server, address);
    setInterval(() => this.#rebalance(), WORKER_LIMITS.rebalanceMs).unref();
    return port;
  }

  close(): void {
    this.#server.close();
  }

  #add(socket: Socket): void {
    const waiting = { socket, address: socket.remoteAddress ?? '' };
    const close = (): void => {
      this.#queue.remove(waiting);
      socket.destroy();
    };
    socket.on('error', close).setTimeout(HTTP_LIMITS.handshakeWaitMs, close);
    // For a socket with a server, Node keeps lists in both processes, and asks every worker when the server closes.
    Object.assign(socket, { server: null });
    this.#queue.add(waiting);
    this.#dispatch();
  }

  #dispatch(): void {
    while (this.#queue.size > 0) {
      const worker = this.#choose();
      if (worker === undefined && this.#serving().length > 0) return void this.#retry.refresh();
      const socket = this.#queue.take()?.socket;
      // Without any worker, the client should try another master at once.
      if (worker === undefined) socket?.destroy();
      else if (socket !== undefined) void this.#transfer(socket, worker);
    }
  }

  /** Returns the worker for the next connection, if it can take one now. */
  #choose(): WorkerProcess | undefined {
    const waitMs = this.#queue.size > WORKER_LIMITS.burstConnections ? 0 : WORKER_LIMITS.handOverMs;
    const sinceMs = performance.now() - waitMs;
    const isSlow = (worker: WorkerProcess): boolean =>
      (this.#transfers.get(worker) ?? Number.POSITIVE_INFINITY) <= sinceMs;
    const best = chooseWorker(this.#responsive().filter((worker) => !isSlow(worker)));
    return best !== undefined && this.#transfers.has(best) ? undefined : best;
  }

  async #transfer(socket: Socket, worker: WorkerProcess): Promise<void> {
    this.#transfers.set(worker, performance.now());
    await worker.accept(socket);
    this.#transfers.delete(worker);
    this.#dispatch();
  }

  #rebalance(): void {
    const workers = this.#responsive();
    for (const worker of workers) {
      const surplus = countSurplus(worker, workers);
      if (surplus > 0) worker.call('shed', surplus).catch(() => undefined);
    }
  }

  /**
   * Returns the serving workers that are not silent. If all are silent, it returns all, because the machine is probably
   * just slow.
   */
  #responsive(): readonly WorkerProcess[] {
    const responsive = this.#serving().filter(({ isSilent }) => !isSilent);
    return responsive.length > 0 ? responsive : this.#serving();
  }
}
