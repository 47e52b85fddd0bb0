import type { Socket } from 'node:net';
import { Heap } from '../../base/heap.ts';
import { LinkedSet } from '../../base/linked-set.ts';
import { HTTP_LIMITS } from './limits.ts';

/** A connection that waits, and its client's address. */
export interface QueuedSocket {
  readonly socket: Pick<Socket, 'destroy'>;
  readonly address: string;
}

/** The waiting connections of one address, in the order of their arrival. There is at least one. */
interface Source<T> {
  readonly waiting: LinkedSet<T>;
  heapIndex: number;
}

/**
 * New connections in a fair order. Addresses take turns, because no user is known yet. If many connections of one
 * address wait, the newest goes first. A health check then waits only for later arrivals, and clients that may have
 * given up come last: client-go waits ten seconds for its handshake.
 */
export class AddressQueue<T extends QueuedSocket> {
  readonly #sources = new Map<string, Source<T>>();
  readonly #turns = new LinkedSet<Source<T>>();
  readonly #longest = new Heap<Source<T>>((a, b) => a.waiting.size > b.waiting.size);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** A full queue closes the oldest connection of the address that has the most. */
  add(waiting: T): void {
    if (this.#size >= HTTP_LIMITS.maxWaitingHandshakes) this.#displace();
    const source = this.#sources.get(waiting.address) ?? { waiting: new LinkedSet<T>(), heapIndex: -1 };
    source.waiting.add(waiting);
    this.#sources.set(waiting.address, source);
    this.#turns.add(source);
    this.#longest.place(source);
    this.#size++;
  }

  take(): T | undefined {
    const source = this.#turns.first;
    if (source === undefined) return undefined;
    const { size, first, last } = source.waiting;
    const next = (size > HTTP_LIMITS.orderedHandshakes ? last : first) as T;
    this.#turns.delete(source);
    this.#turns.add(source);
    this.remove(next);
    return next;
  }

  remove(waiting: T): void {
    const source = this.#sources.get(waiting.address);
    if (!source?.waiting.delete(waiting)) return;
    this.#size--;
    if (source.waiting.size > 0) {
      this.#longest.place(source);
      return;
    }
    this.#sources.delete(waiting.address);
    this.#turns.delete(source);
    this.#longest.delete(source);
  }

  #displace(): void {
    const oldest = this.#longest.first?.waiting.first;
    if (oldest === undefined) return;
    this.remove(oldest);
    oldest.socket.destroy();
  }
}
