import { Heap } from '../../base/heap.ts';
import { LEASE_LIMITS } from './limits.ts';

interface Deadline {
  readonly id: bigint;
  ttlMs: number;
  atMs: number;
  /** When the lease is next examined: its deadline, or the retry time while a revoke is pending. */
  wakeMs: number;
  heapIndex: number;
}

/**
 * Lease deadlines, kept only on the leader. Time is an argument, in milliseconds of a monotonic clock. This class only
 * reports expiry; the leader proposes the revoke. A new leader gives every lease its full TTL again.
 */
export class Deadlines {
  readonly #byId = new Map<bigint, Deadline>();
  #heap = new Heap<Deadline>(isBefore);
  #active = false;

  /**
   * Called when this member becomes leader. Every lease gets its full TTL plus `extendMs`, the election timeout, during
   * which clients could not renew.
   */
  promote(
    leases: Iterable<{ readonly id: bigint; readonly ttlSeconds: number }>,
    options: { readonly nowMs: number; readonly extendMs: number },
  ): void {
    this.demote();
    this.#active = true;
    for (const { id, ttlSeconds } of leases) this.#add(id, ttlSeconds, options.nowMs + options.extendMs);
  }

  /** Called when this member steps down. Discards all deadlines. */
  demote(): void {
    this.#active = false;
    this.#byId.clear();
    this.#heap = new Heap<Deadline>(isBefore);
  }

  granted(id: bigint, ttlSeconds: number, nowMs: number): void {
    if (!this.#active || this.#byId.has(id)) return;
    this.#add(id, ttlSeconds, nowMs);
  }

  revoked(id: bigint): void {
    const deadline = this.#byId.get(id);
    if (deadline === undefined) return;
    this.#byId.delete(id);
    this.#heap.delete(deadline);
  }

  /** Renews a lease and returns its TTL in seconds, or undefined if it is unknown or has expired. */
  renew(id: bigint, nowMs: number): number | undefined {
    const deadline = this.#byId.get(id);
    if (deadline === undefined || deadline.atMs <= nowMs) return undefined;
    deadline.atMs = nowMs + deadline.ttlMs;
    this.#wake(deadline, deadline.atMs);
    return deadline.ttlMs / 1000;
  }

  /** Moves a lease's deadline to `atMs`, if that is earlier. */
  shorten(id: bigint, atMs: number): void {
    const deadline = this.#byId.get(id);
    if (deadline === undefined || deadline.atMs <= atMs) return;
    deadline.atMs = atMs;
    this.#wake(deadline, atMs);
  }

  /** Yields the leases that have used up a second or more, with the seconds left, rounded up to at least 1. */
  *aged(nowMs: number): Generator<readonly [id: bigint, seconds: number]> {
    for (const { id, atMs, ttlMs } of this.#byId.values()) {
      const seconds = Math.max(1, Math.ceil((atMs - nowMs) / 1000));
      if (seconds * 1000 < ttlMs) yield [id, seconds];
    }
  }

  /** Returns the milliseconds left, negative after expiry, or undefined if the lease is unknown. */
  remainingMs(id: bigint, nowMs: number): number | undefined {
    const deadline = this.#byId.get(id);
    return deadline === undefined ? undefined : deadline.atMs - nowMs;
  }

  /** Returns up to `limit` leases to revoke now. A lease is returned again after `revokeRetryMs` unless it is revoked. */
  expired(nowMs: number, limit: number): readonly bigint[] {
    const ids: bigint[] = [];
    while (ids.length < limit) {
      const { first } = this.#heap;
      if (first === undefined || first.wakeMs > nowMs) break;
      ids.push(first.id);
      this.#wake(first, nowMs + LEASE_LIMITS.revokeRetryMs);
    }
    return ids;
  }

  /** Returns the earliest time at which `expired` can return a lease, or undefined if there are no leases. */
  nextMs(): number | undefined {
    return this.#heap.first?.wakeMs;
  }

  #add(id: bigint, ttlSeconds: number, fromMs: number): void {
    const ttlMs = ttlSeconds * 1000;
    const deadline: Deadline = {
      id,
      ttlMs,
      atMs: fromMs + ttlMs,
      wakeMs: fromMs + ttlMs,
      heapIndex: -1,
    };
    this.#byId.set(id, deadline);
    this.#heap.place(deadline);
  }

  #wake(deadline: Deadline, wakeMs: number): void {
    deadline.wakeMs = wakeMs;
    this.#heap.place(deadline);
  }
}

function isBefore(a: Deadline, b: Deadline): boolean {
  return a.wakeMs < b.wakeMs || (a.wakeMs === b.wakeMs && a.id < b.id);
}
