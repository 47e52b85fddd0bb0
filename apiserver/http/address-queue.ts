import type { Socket } from 'node:net';
import { HTTP_LIMITS } from './limits.ts';

/** A connection that waits, and its client's address. */
export interface QueuedSocket {
  readonly socket: Pick<Socket, 'destroy'>;
  readonly address: string;
}

/**
 * New connections in a fair order. Addresses take turns, because no user is known yet. If many connections of one
 * address wait, the newest goes first. A health check then waits only for later arrivals, and clients that may have
 * given up come last: client-go waits ten seconds for its handshake.
 */
export class AddressQueue<T extends QueuedSocket> {
  /** By address in the order of their turns, each in the order of arrival. No list is empty. */
  readonly #waiting = new Map<string, T[]>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** A full queue closes the oldest connection of the address that has the most. */
  add(waiting: T): void {
    if (this.#size >= HTTP_LIMITS.maxWaitingHandshakes) this.#displace();
    const own = this.#waiting.get(waiting.address) ?? [];
    own.push(waiting);
    this.#waiting.set(waiting.address, own);
    this.#size++;
  }

  take(): T | undefined {
    const [own] = this.#waiting.values();
    const next = own?.at(own.length > HTTP_LIMITS.orderedHandshakes ? -1 : 0);
    if (own === undefined || next === undefined) return undefined;
    this.#waiting.delete(next.address);
    this.#waiting.set(next.address, own);
    this.remove(next);
    return next;
  }

  remove(waiting: T): void {
    const own = this.#waiting.get(waiting.address) ?? [];
    const index = own.lastIndexOf(waiting);
    if (index < 0) return;
    own.splice(index, 1);
    this.#size--;
    if (own.length === 0) this.#waiting.delete(waiting.address);
  }

  #displace(): void {
    const [oldest] = [...this.#waiting.values()].reduce((a, b) => (b.length > a.length ? b : a));
    if (oldest === undefined) return;
    this.remove(oldest);
    oldest.socket.destroy();
  }
}
