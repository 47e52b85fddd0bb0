import { StoreError } from '../../base/store-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { STORE_LIMITS } from './limits.ts';

interface Shared {
  readonly id: Promise<bigint>;
  readonly reuseUntilMs: number;
  objects: number;
}

/**
 * Leases for objects with a time to live. Objects of the same time to live that are created within a minute share one,
 * so they live up to a minute longer than requested, never shorter. Source: etcd3/lease_manager.go.
 */
export class LeasePool {
  readonly #kv: KvClient;
  readonly #clock: Clock;
  readonly #shared = new Map<number, Shared>();

  constructor(kv: KvClient, clock: Clock) {
    this.#kv = kv;
    this.#clock = clock;
  }

  /**
   * Runs `write` with a lease that lasts at least `ttlSeconds` from now; 0: with none. A lease that the store does not
   * have any more, because it was revoked or ran out while this machine was suspended, is replaced once. Errors:
   * StoreError.
   */
  async under<T>(ttlSeconds: number, write: (lease: bigint) => Promise<T>): Promise<T> {
    if (ttlSeconds <= 0) return write(0n);
    const shared = this.#join(ttlSeconds);
    const lease = await this.#idOf(shared, ttlSeconds);
    try {
      return await write(lease);
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'LEASE_NOT_FOUND') throw error;
      this.#forget(shared, ttlSeconds);
      return write(await this.leaseFor(ttlSeconds));
    }
  }

  /** Returns a lease that lasts at least `ttlSeconds` from now. Errors: StoreError. */
  leaseFor(ttlSeconds: number): Promise<bigint> {
    return this.#idOf(this.#join(ttlSeconds), ttlSeconds);
  }

  #join(ttlSeconds: number): Shared {
    // Use the monotonic clock: if the wall clock were set back, an expired lease would be reused.
    const now = this.#clock.nowMs();
    let shared = this.#shared.get(ttlSeconds);
    if (shared === undefined || now >= shared.reuseUntilMs || shared.objects >= STORE_LIMITS.leaseMaxObjects) {
      const reuseSeconds = Math.min(STORE_LIMITS.leaseReuseSeconds, Math.max(1, Math.floor(ttlSeconds / 20)));
      const request = { TTL: ttlSeconds + reuseSeconds, ID: 0n };
      const id = this.#kv.leaseGrant(request, { timeoutMs: STORE_LIMITS.callTimeoutMs }).then((granted) => granted.ID);
      shared = { id, reuseUntilMs: now + reuseSeconds * 1000, objects: 0 };
      this.#shared.set(ttlSeconds, shared);
    }
    shared.objects++;
    return shared;
  }

  async #idOf(shared: Shared, ttlSeconds: number): Promise<bigint> {
    try {
      return await shared.id;
    } catch (error) {
      // The next object requests a lease of its own.
      this.#forget(shared, ttlSeconds);
      throw error;
    }
  }

  #forget(shared: Shared, ttlSeconds: number): void {
    if (this.#shared.get(ttlSeconds) === shared) this.#shared.delete(ttlSeconds);
  }
}
