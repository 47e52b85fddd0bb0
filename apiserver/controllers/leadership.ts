import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import {
  CompareResult,
  CompareTarget,
  decodeKeyValue,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  type KeyValue,
  type TxnRequest,
} from '../../proto/gen/etcd.ts';
import { CONTROLLER_LIMITS } from './limits.ts';

/** How API servers notice each other's exit. */
export interface Presence {
  /** The `host:port` at which other servers reach this one; undefined if it is not known. */
  readonly address: string | undefined;
  /** Resolves with true when the server at `address` exits, and with false when it cannot be watched any longer. */
  readonly waitForExit: (address: string, signal: AbortSignal) => Promise<boolean>;
}

/**
 * Elects the API server that runs the controllers: the one whose lease holds the key. Every controller write is
 * conditional, so leadership only saves work and needs no fence. For the same reason a standby may revoke the lease as
 * soon as it sees the leader's process exit, without waiting for the lease to expire.
 */
export class Leadership {
  readonly #kv: KvClient;
  readonly #clock: Clock;
  readonly #key: string;
  readonly #identity: string;
  readonly #onError: (what: string, error: unknown) => void;
  #lead: (() => Promise<() => Promise<void>>) | undefined;
  /** Settles once the work has started, with the function that stops it. */
  #leading: Promise<(() => Promise<void>) | undefined> = Promise.resolve(undefined);
  #lease = 0n;
  #renewedMs = 0;
  #cancel: (() => void) | undefined;
  #turn: Promise<void> = Promise.resolve();
  #closed = false;
  readonly #presence: Presence | undefined;
  /** The leader that this standby is watching. */
  #watched: { readonly lease: bigint; readonly stop: AbortController } | undefined;
  /** The last failure since the store last responded. */
  #reported = '';

  constructor(options: {
    readonly kv: KvClient;
    readonly clock: Clock;
    readonly key: string;
    readonly identity: string;
    readonly presence?: Presence | undefined;
    readonly onError: (what: string, error: unknown) => void;
  }) {
    this.#kv = options.kv;
    this.#clock = options.clock;
    this.#key = options.key;
    this.#identity = options.identity;
    this.#presence = options.presence;
    this.#onError = options.onError;
  }

  get isLeader(): boolean {
    return this.#lease !== 0n;
  }

  /**
   * Campaigns once. `lead` runs when leadership is acquired, and the function that it returns is called when leadership
   * is lost. Resolves when another server leads, or when `lead` has resolved; the lease is renewed in the meantime.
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
    this.#watched?.stop.abort();
    const lease = this.#lease;
    await this.#resign();
    if (lease !== 0n) await this.#kv.leaseRevoke({ ID: lease }, CALL).catch(() => undefined);
  }

  #schedule(): void {
    if (this.#closed) return;
    const delay = this.isLeader ? CONTROLLER_LIMITS.leadershipRenewMs : CONTROLLER_LIMITS.leadershipAskMs;
    this.#cancel?.();
    this.#cancel = this.#clock.after(delay, () => this.#enqueue(() => (this.isLeader ? this.#renew() : this.#take())));
  }

  #enqueue(work: () => Promise<void>): void {
    this.#turn = this.#turn.then(() => (this.#closed ? undefined : work())).finally(() => this.#schedule());
  }

  /** Watches the process of the server that holds the key, if that server has published its address. */
  #watch({ lease, value }: KeyValue): void {
    const [, address] = /^\S+ (\S+)$/.exec(utf8Text(value)) ?? [];
    if (this.#presence === undefined || address === undefined || this.#watched?.lease === lease) return;
    this.#watched?.stop.abort();
    const watched = { lease, stop: new AbortController() };
    this.#watched = watched;
    void this.#presence.waitForExit(address, watched.stop.signal).then((hasExited) => {
      if (this.#watched === watched) this.#watched = undefined;
      if (hasExited) this.#enqueue(() => this.#takeOver(lease));
    });
  }

  async #takeOver(lease: bigint): Promise<void> {
    // Another standby, or the leader itself, may have revoked the lease already.
    await this.#kv.leaseRevoke({ ID: lease }, CALL).catch(() => undefined);
    if (!this.isLeader) await this.#take();
  }

  async #take(): Promise<void> {
    let granted = 0n;
    try {
      const lookup = await this.#kv.range({ ...EMPTY_RANGE_REQUEST, key: this.#key }, CALL);
      this.#reported = '';
      const [holder] = lookup.kvs;
      if (holder !== undefined) return this.#watch(decodeKeyValue(holder));
      granted = (await this.#kv.leaseGrant({ ID: 0n, TTL: CONTROLLER_LIMITS.leadershipTtlSeconds }, CALL)).ID;
      const value = [this.#identity, this.#presence?.address].filter((part) => part !== undefined).join(' ');
      const taken = await this.#kv.txn(takeIfAbsent(this.#key, value, granted), CALL);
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

  /**
   * Releases leadership after a failure, so that neither a lease without the key nor a leader that could not start
   * blocks the others.
   */
  async #failed(lease: bigint, error: unknown): Promise<void> {
    if (!this.#closed) this.#reportOnce(error);
    if (this.#lease === lease) this.#lease = 0n;
    if (lease !== 0n) await this.#kv.leaseRevoke({ ID: lease }, CALL).catch(() => undefined);
  }

  /** Reports a failure once, because during a store outage every attempt fails for the same reason. */
  #reportOnce(error: unknown): void {
    const text = String(error);
    if (text === this.#reported) return;
    this.#reported = text;
    this.#onError('leadership of the controllers', error);
  }

  async #renew(): Promise<void> {
    try {
      const { TTL } = await this.#kv.leaseKeepAlive(this.#lease, CALL);
      this.#reported = '';
      if (TTL > 0) {
        this.#renewedMs = this.#clock.nowMs();
        return;
      }
    } catch (error) {
      this.#reportOnce(error);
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

/** Fail over from a hung member before the lease expires. */
const CALL: CallOptions = { timeoutMs: 2_000, attemptTimeoutMs: 800 };

/** Puts the key under the lease if it does not exist. */
function takeIfAbsent(key: string, value: string, lease: bigint): TxnRequest {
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
      { request: { case: 'requestPut', requestPut: { ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(value), lease } } },
    ],
    failure: [],
  };
}
