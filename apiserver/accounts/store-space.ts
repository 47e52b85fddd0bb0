import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { SHORTAGE_LIMITS } from './limits.ts';

/** How much of a limit is in use. */
export interface Fullness {
  /** From 0 to 1. */
  readonly usedShare: number;
  readonly limitBytes: number;
}

/**
 * Estimates how full a store is: its last report, plus what this server has added since. It asks again only when it is
 * read, and never makes a write wait. etcd reports no size of its live data, and so always looks empty.
 */
export class StoreSpace {
  readonly #kv: KvClient;
  readonly #clock: Clock;
  #dataBytes = 0;
  #limitBytes = 0;
  /** The growth by writes in flight, and by those that the last report lacks. */
  #pendingBytes = 0;
  #addedBytes = 0;
  #askedMs = Number.NEGATIVE_INFINITY;
  #asking: Promise<void> | undefined;

  constructor(kv: KvClient, clock: Clock) {
    this.#kv = kv;
    this.#clock = clock;
  }

  get fullness(): Fullness {
    void this.refresh();
    const limitBytes = this.#limitBytes || Number.POSITIVE_INFINITY;
    return { usedShare: (this.#dataBytes + this.#addedBytes + this.#pendingBytes) / limitBytes, limitBytes };
  }

  /** Counts a write from before it is sent. `add` follows if it takes effect. */
  expect(growthBytes: number): void {
    this.#pendingBytes += growthBytes;
  }

  add(growthBytes: number): void {
    this.#addedBytes += growthBytes;
  }

  /** Asks the store unless its last report is recent. It never rejects. */
  refresh(): Promise<void> | undefined {
    const hasChanged =
      this.#limitBytes > 0 && Math.abs(this.#addedBytes) > SHORTAGE_LIMITS.sampleShare * this.#limitBytes;
    if (hasChanged || this.#clock.nowMs() - this.#askedMs > SHORTAGE_LIMITS.sampleMs) this.#asking ??= this.#ask();
    return this.#asking;
  }

  async #ask(): Promise<void> {
    this.#askedMs = this.#clock.nowMs();
    const includedBytes = this.#addedBytes;
    const status = await this.#kv.status({ timeoutMs: SHORTAGE_LIMITS.sampleMs }).catch(() => undefined);
    this.#asking = undefined;
    this.#addedBytes -= includedBytes;
    this.#dataBytes = status?.dataBytes ?? this.#dataBytes + includedBytes;
    this.#limitBytes = status?.dataLimitBytes ?? this.#limitBytes;
  }
}
