import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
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
 * cut off, hung or gone. It counts probes instead of time, so a pause of this process counts as one. It also
 * asks a member on the same machine whether the majority has another date.
 */
export class QuorumMonitor {
  readonly #options: QuorumOptions;
  readonly #timeoutMs: number;
  readonly #stopping = new Cancellation();
  #contact = new Cancellation();
  #unanswered = 0;
  #hasWrongDate = false;

  constructor(options: QuorumOptions) {
    this.#options = options;
    this.#timeoutMs = Math.max(STORE_LIMITS.quorumLostMs, options.readyMs ?? 0);
  }

  get isLost(): boolean {
    return this.#unanswered * STORE_LIMITS.quorumProbeMs > this.#timeoutMs;
  }

  /** Whether this machine's date is so far from the majority's that the server rejects valid credentials. */
  get hasWrongDate(): boolean {
    return this.#hasWrongDate;
  }

  /** Aborted when the quorum is lost or the monitor stops. There is a new signal when the quorum returns. */
  get signal(): CancelSignal {
    return this.#contact;
  }

  /** Calls `dismissClients` at each probe without a quorum or with a wrong date. */
  start(dismissClients: () => void): void {
    if (this.#stopping.aborted) return;
    const { clock, logger } = this.#options;
    const cancel = every(clock, STORE_LIMITS.quorumProbeMs, () => {
      this.#unanswered++;
      this.#probe().catch(() => undefined);
      if (this.#options.hasOwnMember) void this.#checkDate();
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

  async #probe(): Promise<void> {
    const { kv, storePrefix, logger } = this.#options;
    const call = {
      timeoutMs: this.#timeoutMs,
      attemptTimeoutMs: STORE_LIMITS.attemptTimeoutMs,
      signal: this.#stopping,
    };
    await kv.range(rangeOf({ key: `${storePrefix}/health`, countOnly: true }), call);
    this.#unanswered = 0;
    if (!this.#contact.aborted || this.#stopping.aborted) return;
    this.#contact = new Cancellation();
    logger.info({}, 'a majority of the store is reachable again');
  }
}
