import { Heap } from '../../base/heap.ts';
import { Cohorts } from './cohorts.ts';
import { LEASE_LIMITS } from './limits.ts';

interface Deadline {
  readonly id: bigint;
  ttlMs: number;
  atMs: number;
  /** When the lease is next examined: its deadline, or the retry time while a revoke is pending. */
  wakeMs: number;
  heapIndex: number;
  isRenewed: boolean;
}

/** The granted leases, as they are at each moment. */
export type GrantedLeases = ReadonlyMap<bigint, { readonly ttlSeconds: number }>;

/**
 * Lease deadlines, kept only on the leader. Time is an argument, in milliseconds of a monotonic clock. This class only
 * reports expiry; the leader proposes the revoke. A new leader gives every lease its full TTL again.
 */
export class Deadlines {
  readonly #byId = new Map<bigint, Deadline>();
  #heap = new Heap<Deadline>(isBefore);
  /** The expired leases that have left the heap, and wait for their revoke to be proposed. */
  #due = new Cohorts<Deadline>();
  /** The leases of the previous leader, until all have a deadline here. */
  #inherited: { readonly leases: GrantedLeases; readonly rest: Iterator<bigint>; readonly fromMs: number } | undefined;
  #active = false;

  /**
   * Called when this member becomes leader. Every lease gets its full TTL plus `extendMs`, the election timeout, during
   * which clients could not renew.
   */
  promote(leases: GrantedLeases, options: { readonly nowMs: number; readonly extendMs: number }): void {
    this.demote();
    this.#active = true;
    this.#inherited = { leases, rest: leases.keys(), fromMs: options.nowMs + options.extendMs };
    this.inherit();
  }

  /** Queues the next leases of a promotion. All at once could take longer than an election timeout. */
  inherit(): void {
    for (let i = 0; i < LEASE_LIMITS.stepLeases && this.#inherited !== undefined; i++) {
      const next = this.#inherited.rest.next();
      if (next.done === true) this.#inherited = undefined;
      else this.#get(next.value);
    }
  }

  /** Called when this member steps down. Discards all deadlines. */
  demote(): void {
    this.#active = false;
    this.#byId.clear();
    this.#heap = new Heap<Deadline>(isBefore);
    this.#due = new Cohorts();
    this.#inherited = undefined;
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
    const deadline = this.#get(id);
    if (deadline === undefined || deadline.atMs <= nowMs) return undefined;
    deadline.atMs = nowMs + deadline.ttlMs;
    deadline.isRenewed = true;
    this.#wake(deadline, deadline.atMs);
    return deadline.ttlMs / 1000;
  }

  /** Moves a lease's deadline to `atMs`, if that is earlier. */
  shorten(id: bigint, atMs: number): void {
    const deadline = this.#get(id);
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
    const deadline = this.#get(id);
    return deadline === undefined ? undefined : deadline.atMs - nowMs;
  }

  /**
   * Returns up to `limit` leases to revoke now. A lease is returned again after `revokeRetryMs` unless it is revoked.
   * Leases that differ in their second of expiry, their TTL or in having been renewed take turns, so that a lock does
   * not wait for the leases of a fleet that has died just before.
   */
  expired(nowMs: number, limit: number): readonly bigint[] {
    for (let i = 0; i < LEASE_LIMITS.stepLeases; i++) {
      const { first } = this.#heap;
      if (first === undefined || first.wakeMs > nowMs) break;
      this.#heap.delete(first);
      this.#due.add(`${Math.floor(first.atMs / 1000)} ${first.ttlMs} ${first.isRenewed}`, first);
    }
    const due = this.#due.take(limit, (deadline) => this.#byId.get(deadline.id) === deadline);
    due.sort((a, b) => (isBefore(a, b) ? -1 : 1));
    for (const deadline of due) this.#wake(deadline, nowMs + LEASE_LIMITS.revokeRetryMs);
    return due.map(({ id }) => id);
  }

  #get(id: bigint): Deadline | undefined {
    const known = this.#byId.get(id);
    if (known !== undefined || this.#inherited === undefined) return known;
    const lease = this.#inherited.leases.get(id);
    if (lease !== undefined) this.#add(id, lease.ttlSeconds, this.#inherited.fromMs);
    return this.#byId.get(id);
  }

  #add(id: bigint, ttlSeconds: number, fromMs: number): void {
    const ttlMs = ttlSeconds * 1000;
    const deadline: Deadline = {
      id,
      ttlMs,
      atMs: fromMs + ttlMs,
      wakeMs: fromMs + ttlMs,
      heapIndex: -1,
      isRenewed: false,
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
