import { type CancelSignal, whenAborted } from '../../base/cancel.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { CachedObject } from '../cache/types.ts';
import { HANDLER_LIMITS } from './limits.ts';

/** The memory of a value besides its contents: its headers, and its entry in a map. */
const OVERHEAD_BYTES = 160;
/** Small values share buffers of this size. Those of Node's pool would retain unrelated data. */
const SLAB_BYTES = 256 * 1024;

/** Returns the budget of one of a master's processes. `limitBytes` is the server's memory limit. */
export const formCacheBytes = (limitBytes = Number.POSITIVE_INFINITY, processes = 1): number =>
  Math.min(HANDLER_LIMITS.formCacheBytes, HANDLER_LIMITS.formCacheShare * limitBytes) / processes;

/** Equal keys stand for the same function of an object, and so for one type of value. */
type FormKey = string | object;

/**
 * Keeps the forms that lists derive from objects, such as protobuf and table rows, within one budget for a server. An
 * object is immutable, so no value becomes stale.
 *
 * A full cache accepts nothing more: with eviction, a list that is larger than the budget would displace each of its
 * items before its next use. Instead the whole cache is emptied after its lifetime, which also frees the forms of
 * replaced objects and the memory of an idle server.
 */
export class FormCache {
  readonly #clock: Clock;
  readonly #forms = new Map<FormKey, WeakMap<CachedObject, unknown>>();
  #budgetBytes: number;
  #usedBytes = 0;
  /** The unused rest of the current slab. */
  #slab = Buffer.alloc(0);
  #cancelExpiry: (() => void) | undefined;

  constructor(clock: Clock, stopping: CancelSignal, budgetBytes: number = formCacheBytes()) {
    this.#clock = clock;
    this.#budgetBytes = budgetBytes;
    whenAborted(stopping, () => {
      this.#budgetBytes = 0;
      this.clear();
    });
  }

  /** Returns the result of `derive`, which is called unless it is cached. */
  value<T extends { readonly sizeBytes: number }>(
    key: FormKey,
    object: CachedObject,
    derive: (object: CachedObject) => T,
  ): T {
    const known = this.#forms.get(key)?.get(object) as T | undefined;
    if (known !== undefined) return known;
    const value = derive(object);
    if (this.#reserve(value.sizeBytes)) this.#keep(key, object, value);
    return value;
  }

  /** Like `value`, for bytes. They are copied, so `encode` may reuse its buffer. */
  bytes(key: FormKey, object: CachedObject, encode: (object: CachedObject) => Uint8Array): Buffer {
    const known = this.#forms.get(key)?.get(object) as Buffer | undefined;
    if (known !== undefined) return known;
    const encoded = encode(object);
    if (!this.#reserve(encoded.length)) return Buffer.from(encoded);
    const copy = this.#allocate(encoded.length);
    copy.set(encoded);
    this.#keep(key, object, copy);
    return copy;
  }

  /** Releases all values. */
  clear(): void {
    this.#cancelExpiry?.();
    this.#cancelExpiry = undefined;
    this.#forms.clear();
    this.#slab = Buffer.alloc(0);
    this.#usedBytes = 0;
  }

  #reserve(sizeBytes: number): boolean {
    if (this.#usedBytes + sizeBytes + OVERHEAD_BYTES > this.#budgetBytes) return false;
    this.#usedBytes += sizeBytes + OVERHEAD_BYTES;
    this.#cancelExpiry ??= this.#clock.after(HANDLER_LIMITS.formCacheLifetimeMs, () => this.clear());
    return true;
  }

  #keep(key: FormKey, object: CachedObject, value: unknown): void {
    let values = this.#forms.get(key);
    if (values === undefined) this.#forms.set(key, (values = new WeakMap()));
    values.set(object, value);
  }

  #allocate(sizeBytes: number): Buffer {
    if (sizeBytes > SLAB_BYTES / 16) return Buffer.allocUnsafeSlow(sizeBytes);
    const slab = sizeBytes > this.#slab.length ? Buffer.allocUnsafeSlow(SLAB_BYTES) : this.#slab;
    this.#slab = slab.subarray(sizeBytes);
    return slab.subarray(0, sizeBytes);
  }
}
