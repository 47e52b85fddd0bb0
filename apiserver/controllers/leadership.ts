import { utf8Bytes } from '../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import {
  CompareResult,
  CompareTarget,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  type TxnRequest,
} from '../../proto/gen/etcd.ts';
import { CONTROLLER_LIMITS } from './limits.ts';

/**
 * One API server of a cluster runs the controllers: the one whose lease holds the key. All controllers are safe to run twice for a moment (every
 * write is conditional), so leadership only saves work and needs no fence.
 */
export class Leadership {
  readonly #kv: KvClient;
  readonly #clock: Clock;
  readonly #key: string;
  readonly #identity: string;
  readonly #onError: (what: string, error: unknown) => void;
  #lead: (() => Promise<() => Promise<void>>) | undefined;
  /** Settles when the work has begun; with what ends it. */
  #leading: Promise<(() => Promise<void>) | undefined> = Promise.resolve(undefined);
  #lease = 0n;
  #renewedMs = 0;
  #cancel: (() => void) | undefined;
  #turn: Promise<void> = Promise.resolve();
  #closed = false;
  /** The last failure since the store answered. */
  #told = '';

  constructor(options: {
    readonly kv: KvClient;
    readonly clock: Clock;
    readonly key: string;
    readonly identity: string;
    readonly onError: (what: string, error: unknown) => void;
  }) {
    this.#kv = options.kv;
    this.#clock = options.clock;
    this.#key = options.key;
    this.#identity = options.identity;
    this.#onError = options.onError;
  }

  get isLeader(): boolean {
    return this.#lease !== 0n;
  }

  /**
   * Asks for the leadership once; `lead` is run now or when it comes, and what it returns is called when it goes. Resolves when another server leads, or
   * when `lead` has: the lease is renewed meanwhile.
   */
  async start(lead: () => Promise<() => Promise<void>>): Promise<void> {
    this.#lead = lead;
    this.#turn = this.#take();
    await this.#turn;
    this.#schedule();
    await this.#leading;
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#cancel?.();
    await this.#turn;
    const lease = this.#lease;
    await this.#resign();
    if (lease !== 0n) await this.#kv.leaseRevoke({ ID: lease }, CALL).catch(() => undefined);
  }

  #schedule(): void {
    if (this.#closed) return;
    const delay = this.isLeader ? CONTROLLER_LIMITS.leadershipRenewMs : CONTROLLER_LIMITS.leadershipAskMs;
    this.#cancel = this.#clock.after(delay, () => {
      this.#turn = (this.isLeader ? this.#renew() : this.#take()).finally(() => this.#schedule());
    });
  }

  async #take(): Promise<void> {
    let granted = 0n;
    try {
      const lookup = await this.#kv.range({ ...EMPTY_RANGE_REQUEST, key: this.#key }, CALL);
      this.#told = '';
      if (lookup.count > 0) return;
      granted = (await this.#kv.leaseGrant({ ID: 0n, TTL: CONTROLLER_LIMITS.leadershipTtlSeconds }, CALL)).ID;
      const taken = await this.#kv.txn(takeIfAbsent(this.#key, this.#identity, granted), CALL);
      if (!taken.succeeded) {
        await this.#kv.leaseRevoke({ ID: granted }, CALL);
        return;
      }
      this.#lease = granted;
      this.#renewedMs = this.#clock.nowMs();
      this.#leading = this.#begin(granted);
    } catch (error) {
      await this.#failed(granted, error);
    }
  }

  async #begin(lease: bigint): Promise<(() => Promise<void>) | undefined> {
    try {
      return await this.#lead?.();
    } catch (error) {
      await this.#failed(lease, error);
      return undefined;
    }
  }

  /** Neither a lease without the key nor a leader that could not begin keeps others from leading. */
  async #failed(lease: bigint, error: unknown): Promise<void> {
    if (!this.#closed) this.#tellOnce(error);
    if (this.#lease === lease) this.#lease = 0n;
    if (lease !== 0n) await this.#kv.leaseRevoke({ ID: lease }, CALL).catch(() => undefined);
  }

  /** While the store is away, every attempt fails for the same reason. */
  #tellOnce(error: unknown): void {
    const text = String(error);
    if (text === this.#told) return;
    this.#told = text;
    this.#onError('leadership of the controllers', error);
  }

  async #renew(): Promise<void> {
    try {
      const { TTL } = await this.#kv.leaseKeepAlive(this.#lease, CALL);
      this.#told = '';
      if (TTL > 0) {
        this.#renewedMs = this.#clock.nowMs();
        return;
      }
    } catch (error) {
      this.#tellOnce(error);
      if (this.#clock.nowMs() - this.#renewedMs < CONTROLLER_LIMITS.leadershipTtlSeconds * 1000) return;
    }
    await this.#resign();
  }

  async #resign(): Promise<void> {
    this.#lease = 0n;
    const stop = await this.#leading;
    this.#leading = Promise.resolve(undefined);
    await stop?.();
  }
}

/** A member that stands still is left for another one in time for the lease. */
const CALL: CallOptions = { timeoutMs: 2_000, attemptTimeoutMs: 800 };

/** Puts the key under the lease if nobody has it. */
function takeIfAbsent(key: string, identity: string, lease: bigint): TxnRequest {
  return {
    compare: [
      {
        result: CompareResult.EQUAL,
        target: CompareTarget.CREATE,
        key,
        rangeEnd: '',
        targetUnion: { case: 'createRevision', createRevision: 0 },
      },
    ],
    success: [
      { request: { case: 'requestPut', requestPut: { ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(identity), lease } } },
    ],
    failure: [],
  };
}
