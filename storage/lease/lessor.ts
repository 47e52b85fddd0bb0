import { StoreError } from '../../base/store-error.ts';
import type { GrantedLeases } from './deadlines.ts';
import { LEASE_LIMITS } from './limits.ts';

interface Lease {
  readonly ttlSeconds: number;
  readonly keys: Set<string>;
}

/**
 * The granted leases and their attached keys. This is replicated state and has no deadlines (see deadlines.ts).
 * Invariant: a key is attached only to the lease in its KeyValue.
 */
export class Lessor {
  readonly #leases = new Map<bigint, Lease>();
  #attachedBytes = 0;

  /** The estimated memory of the leases. */
  get memoryBytes(): number {
    return this.#leases.size * LEASE_LIMITS.leaseBytes + this.#attachedBytes;
  }

  get size(): number {
    return this.#leases.size;
  }

  get granted(): GrantedLeases {
    return this.#leases;
  }

  has(id: bigint): boolean {
    return this.#leases.has(id);
  }

  /** Errors: LEASE_NOT_FOUND for id 0, LEASE_TTL_TOO_LARGE, LEASE_EXISTS. Source: etcd's lessor.Grant. */
  grant(id: bigint, ttlSeconds: number): StoreError | undefined {
    if (id === 0n) return new StoreError('LEASE_NOT_FOUND');
    if (ttlSeconds > LEASE_LIMITS.maxTtlSeconds) return new StoreError('LEASE_TTL_TOO_LARGE');
    if (this.#leases.has(id)) return new StoreError('LEASE_EXISTS');
    this.#leases.set(id, { ttlSeconds, keys: new Set() });
    return undefined;
  }

  /** Creates a lease that another store has granted, or corrects its TTL. */
  set(id: bigint, ttlSeconds: number): void {
    this.#leases.set(id, { ttlSeconds, keys: this.#leases.get(id)?.keys ?? new Set() });
  }

  /** Removes a lease. Its keys must already be deleted. */
  revoke(id: bigint): void {
    this.#leases.delete(id);
  }

  /** Attaches a key to a lease. Does nothing if the lease does not exist. */
  attach(id: bigint, key: string): void {
    const keys = this.#leases.get(id)?.keys;
    if (keys === undefined || keys.has(key)) return;
    keys.add(key);
    this.#attachedBytes += LEASE_LIMITS.attachedKeyBytes + key.length;
  }

  detach(id: bigint, key: string): void {
    if (this.#leases.get(id)?.keys.delete(key)) this.#attachedBytes -= LEASE_LIMITS.attachedKeyBytes + key.length;
  }

  /** Returns the granted TTL and the attached keys in byte order. */
  get(id: bigint): { readonly grantedTtlSeconds: number; readonly keys: readonly string[] } | undefined {
    const lease = this.#leases.get(id);
    return lease === undefined ? undefined : { grantedTtlSeconds: lease.ttlSeconds, keys: [...lease.keys].sort() };
  }

  /** Returns the attached keys without sorting them. */
  keysOf(id: bigint): ReadonlySet<string> | undefined {
    return this.#leases.get(id)?.keys;
  }

  /** Returns the granted TTL without listing the keys. */
  ttlSeconds(id: bigint): number | undefined {
    return this.#leases.get(id)?.ttlSeconds;
  }

  /** Returns all lease ids in ascending order. */
  ids(): readonly bigint[] {
    return [...this.#leases.keys()].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  }
}
