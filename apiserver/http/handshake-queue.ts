import type { Socket } from 'node:net';
import { nextTick } from 'node:process';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { HTTP_LIMITS } from './limits.ts';

interface Waiting {
  readonly socket: Socket;
  readonly address: string;
  cancelDeadline: () => void;
}

/**
 * Begins TLS handshakes in slices. Each takes about a millisecond, and when a master dies, thousands of clients greet
 * the next one at once. A connection joins the queue with its first bytes, so silent ones delay nobody.
 *
 * Addresses take turns, because no user is known yet. If many connections of one address wait, the newest goes first.
 * A health check then waits only for later arrivals, and clients that may have given up come last: client-go waits ten
 * seconds for its handshake.
 */
export class HandshakeQueue {
  readonly #begin: (socket: Socket) => void;
  readonly #clock: Clock;
  /** By address in the order of their turns, each in the order of arrival. No list is empty. */
  readonly #waiting = new Map<string, Waiting[]>();
  #size = 0;
  #isRunning = false;

  /** `begin` gets a socket with its first bytes still unread. */
  constructor(clock: Clock, begin: (socket: Socket) => void) {
    this.#clock = clock;
    this.#begin = begin;
  }

  /**
   * Takes a new connection, and closes it if its handshake does not begin in time. A full queue closes the oldest
   * connection of the address that has the most.
   */
  add(socket: Socket): void {
    const close = (): void => void socket.destroy();
    const { remoteAddress: address = '' } = socket;
    const waiting = { socket, address, cancelDeadline: this.#clock.after(HTTP_LIMITS.tlsHandshakeTimeoutMs, close) };
    socket.on('error', close);
    socket.once('close', () => {
      waiting.cancelDeadline();
      this.#remove(waiting);
    });
    socket.once('readable', () => {
      if (socket.readableLength === 0) return close();
      if (this.#size >= HTTP_LIMITS.maxWaitingHandshakes) this.#displace();
      waiting.cancelDeadline();
      waiting.cancelDeadline = this.#clock.after(HTTP_LIMITS.handshakeWaitMs, close);
      const own = this.#waiting.get(address) ?? [];
      own.push(waiting);
      this.#waiting.set(address, own);
      this.#size++;
      if (!this.#isRunning) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    const pacer = new Pacer(this.#clock);
    // The connections that become readable in this turn share the first slice.
    await pacer.pause();
    for (let next = this.#take(); next !== undefined; next = this.#take()) {
      next.cancelDeadline();
      if (!next.socket.destroyed) this.#begin(next.socket);
      // TLS processes the bytes in the next tick.
      await new Promise(nextTick);
      if (pacer.isDue()) await pacer.pause();
    }
    this.#isRunning = false;
  }

  #take(): Waiting | undefined {
    const [own] = this.#waiting.values();
    const next = own?.at(own.length > HTTP_LIMITS.orderedHandshakes ? -1 : 0);
    if (own === undefined || next === undefined) return undefined;
    this.#waiting.delete(next.address);
    this.#waiting.set(next.address, own);
    this.#remove(next);
    return next;
  }

  #displace(): void {
    const [oldest] = [...this.#waiting.values()].reduce((a, b) => (b.length > a.length ? b : a));
    if (oldest === undefined) return;
    this.#remove(oldest);
    oldest.socket.destroy();
  }

  #remove(waiting: Waiting): void {
    const own = this.#waiting.get(waiting.address) ?? [];
    const index = own.lastIndexOf(waiting);
    if (index < 0) return;
    own.splice(index, 1);
    this.#size--;
    if (own.length === 0) this.#waiting.delete(waiting.address);
  }
}
