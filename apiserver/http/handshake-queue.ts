import type { Socket } from 'node:net';
import { nextTick } from 'node:process';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { HTTP_LIMITS } from './limits.ts';

/**
 * Begins TLS handshakes in slices. Each takes a millisecond or two, and when a master dies, thousands of clients greet
 * the next one at once. A connection joins the queue with its first bytes, so silent ones delay nobody.
 */
export class HandshakeQueue {
  readonly #begin: (socket: Socket) => void;
  readonly #clock: Clock;
  /** In the order of arrival, each with the function that cancels its deadline. */
  readonly #waiting = new Map<Socket, () => void>();
  #isRunning = false;

  /** `begin` gets a socket with its first bytes still unread. */
  constructor(clock: Clock, begin: (socket: Socket) => void) {
    this.#clock = clock;
    this.#begin = begin;
  }

  /** Takes a new connection, and closes it if the queue is full or its handshake does not begin in time. */
  add(socket: Socket): void {
    const close = (): void => void socket.destroy();
    const cancel = this.#clock.after(HTTP_LIMITS.tlsHandshakeTimeoutMs, close);
    socket.on('error', close);
    socket.once('close', () => {
      cancel();
      this.#waiting.delete(socket);
    });
    socket.once('readable', () => {
      if (socket.readableLength === 0 || this.#waiting.size >= HTTP_LIMITS.maxWaitingHandshakes) return close();
      this.#waiting.set(socket, cancel);
      if (!this.#isRunning) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    const pacer = new Pacer(this.#clock);
    // The connections that become readable in this turn share the first slice.
    await pacer.pause();
    for (const [socket, cancel] of this.#waiting) {
      this.#waiting.delete(socket);
      cancel();
      if (!socket.destroyed) this.#begin(socket);
      // TLS processes the bytes in the next tick.
      await new Promise(nextTick);
      if (pacer.isDue()) await pacer.pause();
    }
    this.#isRunning = false;
  }
}
