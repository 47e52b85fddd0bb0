import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import { WRONG_DATE } from '../../etcd-client/wrong-clock.ts';
import type { Clock, Logger } from '../../io/interfaces.ts';
import { every } from '../../io/timers.ts';
import { STORE_LIMITS } from './limits.ts';
import { rangeOf } from './range-request.ts';

export const NO_QUORUM = 'this server cannot reach a majority of the store';

export interface QuorumOptions {
  readonly kv: KvClient;
  readonly storePrefix: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The timeout of the readiness check. A longer one than the default also delays the verdict. */
  readonly readyMs?: number | undefined;
  /** See `ServerSettings`. */
  readonly hasOwnMember?: boolean;
}

/**
 * Notices that no linearizable read has succeeded for longer than an election takes, whether the server's member is
 * cut off, hung or gone. It counts probes instead of time, so a pause of this process counts as one. The readiness
 * checks and the samples of the revision share these reads. It also asks a member on the same machine whether the
 * majority has another date.
 */
export class QuorumMonitor {
  readonly #options: QuorumOptions;
  readonly #timeoutMs: number;
  readonly #stopping = new Cancellation();
  readonly #listeners = new Set<() => void>();
  #contact = new Cancellation();
  #unanswered = 0;
  #reads = 0;
  #latest: { readonly revision: number; readonly wallMs: number } | undefined;
  #hasWrongDate = false;

  constructor(options: QuorumOptions) {
    this.#options = options;
    this.#timeoutMs = Math.max(STORE_LIMITS.quorumLostMs, options.readyMs ?? 0);
  }

  get isLost(): boolean {
    return this.#unanswered * STORE_LIMITS.quorumProbeMs > this.#timeoutMs;
  }

  /** Whether the server may have missed a revocation. */
  get isOutdated(): boolean {
    return this.isLost || this.#unanswered * STORE_LIMITS.quorumProbeMs > STORE_LIMITS.outdatedMs;
  }

  /** Whether this machine's date is so far from the majority's that the server rejects valid credentials. */
  get hasWrongDate(): boolean {
    return this.#hasWrongDate;
  }

  /** Aborted when the quorum is lost or the monitor stops. There is a new signal when the quorum returns. */
  get signal(): CancelSignal {
    return this.#contact;
  }

  /** The store's revision at the last successful read, and the time of the response. */
  get latest(): { readonly revision: number; readonly wallMs: number } | undefined {
    return this.#latest;
  }

  /** Calls `listener` before each probe, until the returned function is called. A `read` in it replaces the probe. */
  beforeProbe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Reads linearizably. A success counts as contact with the quorum. Errors: StoreError. */
  async read(call: CallOptions): Promise<void> {
    const { kv, storePrefix, clock, logger } = this.#options;
    this.#reads++;
    const { header } = await kv.range(rangeOf({ key: `${storePrefix}/health`, countOnly: true }), call);
    this.#latest = { revision: header?.revision ?? 0, wallMs: clock.wallMs() };
    this.#unanswered = 0;
    if (!this.#contact.aborted || this.#stopping.aborted) return;
    this.#contact = new Cancellation();
    logger.info({}, 'a majority of the store is reachable again');
  }

  /** Calls `dismissClients` at each probe without a quorum or with a wrong date. */
  start(dismissClients: () => void): void {
    if (this.#stopping.aborted) return;
    const { clock, logger } = this.#options;
    let probes = 0;
    const cancel = every(clock, STORE_LIMITS.quorumProbeMs, () => {
      this.#unanswered++;
      this.#probe();
      if (this.#options.hasOwnMember && probes++ % STORE_LIMITS.probesPerDateCheck === 0) void this.#checkDate();
      if (this.#hasWrongDate) dismissClients();
      if (!this.isLost) return;
      if (!this.#contact.aborted) logger.warn({}, `${NO_QUORUM}: ending watches and connections`);
      // Connections first, so that no client repeats its watch on the same one.
      dismissClients();
      this.#contact.abort();
    });
    this.#stopping.addEventListener('abort', cancel);
  }

  stop(): void {
    this.#stopping.abort();
    this.#contact.abort();
  }

  async #checkDate(): Promise<void> {
    const call = { timeoutMs: this.#timeoutMs, signal: this.#stopping };
    const status = await this.#options.kv.status(call).catch(() => undefined);
    this.#hasWrongDate = status?.errors.includes(WRONG_DATE) === true;
  }

  #probe(): void {
    const reads = this.#reads;
    for (const listener of [...this.#listeners]) listener();
    if (this.#reads > reads) return;
    const call = {
      timeoutMs: this.#timeoutMs,
      attemptTimeoutMs: STORE_LIMITS.attemptTimeoutMs,
      signal: this.#stopping,
    };
    this.read(call).catch(() => undefined);
  }
}
