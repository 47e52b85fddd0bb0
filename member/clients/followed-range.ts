import { byteString } from '../../base/bytes.ts';
import type { RangeRequest } from '../../proto/gen/etcd.ts';
import type { LocalStore } from './planned-reads.ts';

/** A small range for a caller that cannot wait. It keeps its own copy of the values, which the cache may evict. */
export class FollowedRange {
  readonly #store: LocalStore;
  readonly #request: RangeRequest;
  #known: { readonly version: string; readonly kvs: readonly Uint8Array[] } | undefined;
  #isLoading = false;

  constructor(store: LocalStore, request: RangeRequest) {
    this.#store = store;
    this.#request = request;
  }

  /** The current encoded KeyValues, or undefined while they are being loaded. */
  get kvs(): readonly Uint8Array[] | undefined {
    const version = this.#version();
    if (this.#known?.version === version) return this.#known.kvs;
    const plan = this.#store.machine.range(this.#request);
    if (plan.type === 'ready') return this.#keep(version, plan.kvs);
    if (!this.#isLoading) void this.#load(version);
    return undefined;
  }

  /** Returns the keys with their revisions, which are always in memory. */
  #version(): string {
    const plan = this.#store.machine.range({ ...this.#request, keysOnly: true });
    return plan.type === 'ready' ? plan.kvs.map(byteString).join('') : '';
  }

  #keep(version: string, kvs: readonly Uint8Array[]): readonly Uint8Array[] {
    this.#known = { version, kvs: kvs.map((kv) => new Uint8Array(kv)) };
    return this.#known.kvs;
  }

  async #load(version: string): Promise<void> {
    this.#isLoading = true;
    // After a failure, the next call tries again.
    const found = await this.#store.range(this.#request).catch(() => undefined);
    if (found !== undefined && this.#version() === version) this.#keep(version, found.kvs);
    this.#isLoading = false;
  }
}
