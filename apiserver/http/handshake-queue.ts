import type { Socket } from 'node:net';
import { nextTick } from 'node:process';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { HTTP_LIMITS } from './limits.ts';

interface Waiting {
  readonly socket: Socket;
  cancelDeadline: () => void;
}

/**
 * Begins TLS handshakes in slices. Each takes about a millisecond, and when a master dies, thousands of clients greet
 * the next one at once. A connection joins the queue with its first bytes, so silent ones delay nobody.
 *
 * The newest connection goes first. A health check then waits only for later arrivals, and clients that may have given
 * up come last: client-go waits ten seconds for its handshake.
 */
export class HandshakeQueue {
  readonly #begin: (socket: Socket) => void;
  readonly #clock: Clock;
  /** In the order of arrival. */
  readonly #waiting: Waiting[] = [];
  #isRunning = false;

  /** `begin` gets a socket with its first bytes still unread. */
  constructor(clock: Clock, begin: (socket: Socket) => void) {
    this.#clock = clock;
    this.#begin = begin;
  }

  /** Takes a new connection, and closes it if its handshake does not begin in time. A full queue closes its oldest. */
  add(socket: Socket): void {
    const close = (): void => void socket.destroy();
    const waiting = { socket, cancelDeadline: this.#clock.after(HTTP_LIMITS.tlsHandshakeTimeoutMs, close) };
    socket.on('error', close);
    socket.once('close', () => {
      waiting.cancelDeadline();
      const index = this.#waiting.indexOf(waiting);
      if (index >= 0) this.#waiting.splice(index, 1);
    });
    socket.once('readable', () => {
      if (socket.readableLength === 0) return close();
      if (this.#waiting.length >= HTTP_LIMITS.maxWaitingHandshakes) this.#waiting.shift()?.socket.destroy();
      waiting.cancelDeadline();
      waiting.cancelDeadline = this.#clock.after(HTTP_LIMITS.handshakeWaitMs, close);
      this.#waiting.push(waiting);
      if (!this.#isRunning) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    const pacer = new Pacer(this.#clock);
    // The connections that become readable in this turn share the first slice.
    await pacer.pause();
    for (let next = this.#waiting.pop(); next !== undefined; next = this.#waiting.pop()) {
      next.cancelDeadline();
      if (!next.socket.destroyed) this.#begin(next.socket);
      // TLS processes the bytes in the next tick.
      await new Promise(nextTick);
      if (pacer.isDue()) await pacer.pause();
    }
    this.#isRunning = false;
  }
}
