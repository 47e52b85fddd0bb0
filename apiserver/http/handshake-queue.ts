import type { Socket } from 'node:net';
import { nextTick } from 'node:process';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import type { Arrivals } from '../accounts/arrivals.ts';
import { AddressQueue } from './address-queue.ts';
import { HTTP_LIMITS } from './limits.ts';

interface Waiting {
  readonly socket: Socket;
  readonly address: string;
  cancelDeadline: () => void;
  /** Leaves the socket's input to TLS. */
  readonly release: () => void;
}

type Pace = Pick<Arrivals, 'isBehind' | 'noteBurst'>;

/**
 * Begins TLS handshakes in slices. Each takes about a millisecond, and when a master dies, thousands of clients greet
 * the next one at once. A connection joins the queue with its first bytes, so silent ones delay nobody. It leaves
 * the queue when its client gives up.
 */
export class HandshakeQueue {
  readonly #begin: (socket: Socket) => void;
  readonly #clock: Clock;
  readonly #waiting = new AddressQueue<Waiting>();
  readonly #pace: Pace | undefined;
  #isRunning = false;

  /** `begin` gets a socket with its first bytes still unread. */
  constructor(clock: Clock, begin: (socket: Socket) => void, pace?: Pace) {
    this.#clock = clock;
    this.#pace = pace;
    this.#begin = begin;
  }

  /** Takes a new connection, and closes it if its handshake does not begin in time. */
  add(socket: Socket): void {
    const close = (): void => void socket.destroy();
    const { remoteAddress: address = '' } = socket;
    let hello = Buffer.alloc(0);
    // A stream reports its end only after its input has been read.
    const read = (): void => {
      const chunk: Buffer | null = socket.read();
      if (chunk === null) return;
      if (hello.length === 0) this.#enqueue(waiting);
      hello = Buffer.concat([hello, chunk]);
      if (hello.length > HTTP_LIMITS.readHelloBytes) socket.off('readable', read);
    };
    const waiting: Waiting = {
      socket,
      address,
      cancelDeadline: this.#clock.after(HTTP_LIMITS.tlsHandshakeTimeoutMs, close),
      release: () => {
        socket.off('readable', read).off('end', close).unshift(hello);
        hello = Buffer.alloc(0);
      },
    };
    socket.on('error', close).on('end', close).on('readable', read);
    socket.once('close', () => {
      waiting.cancelDeadline();
      this.#waiting.remove(waiting);
    });
  }

  #enqueue(waiting: Waiting): void {
    waiting.cancelDeadline();
    waiting.cancelDeadline = this.#clock.after(HTTP_LIMITS.handshakeWaitMs, () => waiting.socket.destroy());
    this.#waiting.add(waiting);
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    const pacer = new Pacer(this.#clock);
    // The connections that become readable in this turn share the first slice.
    await pacer.pause();
    for (let next = this.#waiting.take(); next !== undefined; next = this.#waiting.take()) {
      next.cancelDeadline();
      if (next.socket.destroyed) continue;
      next.release();
      this.#begin(next.socket);
      // TLS processes the bytes in the next tick.
      await new Promise(nextTick);
      if (pacer.isDue()) await this.#pause(pacer);
    }
    this.#isRunning = false;
  }

  /** In a burst, the connections that have had their handshake are served first. */
  async #pause(pacer: Pacer): Promise<void> {
    const pace = this.#waiting.size > HTTP_LIMITS.orderedHandshakes ? this.#pace : undefined;
    const endMs = this.#clock.nowMs() + HTTP_LIMITS.handshakePauseMs;
    pace?.noteBurst();
    do await pacer.pause();
    while (pace?.isBehind && this.#clock.nowMs() < endMs);
  }
}
