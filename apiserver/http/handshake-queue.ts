import type { Socket } from 'node:net';
import { nextTick } from 'node:process';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { AddressQueue } from './address-queue.ts';
import { HTTP_LIMITS } from './limits.ts';

interface Waiting {
  readonly socket: Socket;
  readonly address: string;
  cancelDeadline: () => void;
}

/**
 * Begins TLS handshakes in slices. Each takes about a millisecond, and when a master dies, thousands of clients greet
 * the next one at once. A connection joins the queue with its first bytes, so silent ones delay nobody.
 */
export class HandshakeQueue {
  readonly #begin: (socket: Socket) => void;
  readonly #clock: Clock;
  readonly #waiting = new AddressQueue<Waiting>();
  #isRunning = false;

  /** `begin` gets a socket with its first bytes still unread. */
  constructor(clock: Clock, begin: (socket: Socket) => void) {
    this.#clock = clock;
    this.#begin = begin;
  }

  /** Takes a new connection, and closes it if its handshake does not begin in time. */
  add(socket: Socket): void {
    const close = (): void => void socket.destroy();
    const { remoteAddress: address = '' } = socket;
    const waiting = { socket, address, cancelDeadline: this.#clock.after(HTTP_LIMITS.tlsHandshakeTimeoutMs, close) };
    socket.on('error', close);
    socket.once('close', () => {
      waiting.cancelDeadline();
      this.#waiting.remove(waiting);
    });
    socket.once('readable', () => {
      if (socket.readableLength === 0) return close();
      waiting.cancelDeadline();
      waiting.cancelDeadline = this.#clock.after(HTTP_LIMITS.handshakeWaitMs, close);
      this.#waiting.add(waiting);
      if (!this.#isRunning) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    const pacer = new Pacer(this.#clock);
    // The connections that become readable in this turn share the first slice.
    await pacer.pause();
    for (let next = this.#waiting.take(); next !== undefined; next = this.#waiting.take()) {
      next.cancelDeadline();
      if (!next.socket.destroyed) this.#begin(next.socket);
      // TLS processes the bytes in the next tick.
      await new Promise(nextTick);
      if (pacer.isDue()) await pacer.pause();
    }
    this.#isRunning = false;
  }
}
