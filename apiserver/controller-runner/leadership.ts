import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import { WRONG_CLOCK } from '../../etcd-client/wrong-clock.ts';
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
import type { LeaderFence } from '../store/leader-fence.ts';
import { NO_QUORUM } from '../store/quorum-monitor.ts';
import { CONTROLLER_LIMITS } from './limits.ts';
import type { SilentServers } from './silent-servers.ts';

/** How API servers notice each other's exit. */
export interface Presence {
  /** The `host:port` at which other servers reach this one; undefined if it is not known. */
  readonly address: string | undefined;
  /** Resolves with true when the server at `address` exits, and with false when it cannot be watched any longer. */
  readonly waitForExit: (address: string, signal: AbortSignal) => Promise<boolean>;
}

/** Starts the leader's work, and returns a function that stops it. */
type Lead = (fence: LeaderFence) => Promise<() => Promise<void>>;

/** Returns the key that the leader holds. */
export const leaderKey = (storePrefix: string): string => `/keelson${storePrefix}/controllers`;

/** An API server that takes part in the election. */
export interface Candidate {
  readonly identity: string;
  /** See `Presence`. */
  readonly address?: string | undefined;
}

/** Parses the value of the leader's key. */
export function parseLeader(value: Uint8Array): Candidate {
  const [, identity = utf8Text(value), address] = /^(\S+) (\S+)$/.exec(utf8Text(value)) ?? [];
  return { identity, address };
}

/**
 * Elects the API server that runs the controllers: the one whose lease holds the key. The key's revision fences the
 * leader's writes, so a standby may revoke the lease as soon as the leader's process seems to have exited, or its
 * machine is reported as silent.
 */
export class Leadership {
  readonly #kv: KvClient;
  readonly #clock: Clock;
  readonly #key: string;
  readonly #identity: string;
  readonly #onError: (what: string, error: unknown) => void;
  readonly #isFit: () => boolean;
  readonly #quorum: { readonly isLost: boolean } | undefined;
  readonly #hasOwnMember: boolean;
  /** Whether it leads in spite of its wrong clock, because no other server did. */
  #isLastResort = false;
  /** Number of consecutive campaigns that found no leader. */
  #vacancies = 0;
  #lead: Lead | undefined;
  /** Settles once the work has started, with the function that stops it. */
  #leading: Promise<(() => Promise<void>) | undefined> = Promise.resolve(undefined);
  #lease = 0n;
  #renewedMs = 0;
  #cancel: (() => void) | undefined;
  #turn: Promise<void> = Promise.resolve();
  #closed = false;
  readonly #presence: Presence | undefined;
  readonly #silentServers: SilentServers | undefined;
  #unsubscribe: (() => void) | undefined;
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
    readonly silentServers?: SilentServers | undefined;
    /** Reports whether all controllers can run here. If not, the server leads only when no other does. */
    readonly isFit?: () => boolean;
    readonly quorum?: { readonly isLost: boolean } | undefined;
    /** See `ServerSettings`. */
    readonly hasOwnMember?: boolean | undefined;
    readonly onError: (what: string, error: unknown) => void;
  }) {
    this.#kv = options.kv;
    this.#clock = options.clock;
    this.#key = options.key;
    this.#identity = options.identity;
    this.#presence = options.presence;
    this.#silentServers = options.silentServers;
    this.#isFit = options.isFit ?? (() => true);
    this.#quorum = options.quorum;
    this.#hasOwnMember = options.hasOwnMember === true;
    this.#onError = options.onError;
  }

  get isLeader(): boolean {
    return this.#lease !== 0n;
  }

  /**
   * Campaigns once. `lead` runs when leadership is acquired, and the function that it returns is called when leadership
   * is lost. Resolves when another server leads, or when `lead` has resolved; the lease is renewed in the meantime.
   */
  async start(lead: Lead): Promise<void> {
    this.#lead = lead;
    this.#turn = this.#take();
    this.#unsubscribe = this.#silentServers?.subscribe(() => this.#enqueue(() => this.#act()));
    await this.#turn;
    this.#schedule();
    await this.#leading;
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#unsubscribe?.();
    this.#cancel?.();
    await this.#turn;
    this.#watched?.stop.abort();
    await this.#release(this.#lease);
  }

  /** Ends the present leadership, if any. The server keeps campaigning. */
  stepDown(): void {
    const lease = this.#lease;
    this.#enqueue(() => this.#release(lease));
  }

  async #release(lease: bigint): Promise<void> {
    if (lease !== this.#lease) return;
    await this.#resign();
    if (lease !== 0n) await this.#kv.leaseRevoke({ ID: lease }, CALL).catch(() => undefined);
  }

  #schedule(): void {
    if (this.#closed) return;
    const delay = this.isLeader ? CONTROLLER_LIMITS.leadershipRenewMs : CONTROLLER_LIMITS.leadershipAskMs;
    this.#cancel?.();
    this.#cancel = this.#clock.after(delay, () => this.#enqueue(() => this.#act()));
  }

  #act(): Promise<void> {
    return this.isLeader ? this.#renew() : this.#take();
  }

  #enqueue(work: () => Promise<void>): void {
    this.#turn = this.#turn.then(() => (this.#closed ? undefined : work())).finally(() => this.#schedule());
  }

  /** Watches the process of the server that holds the key, if that server has published its address. */
  #watch({ lease, value }: KeyValue): void {
    const { address } = parseLeader(value);
    if (this.#presence === undefined || address === undefined || this.#watched?.lease === lease) return;
    this.#watched?.stop.abort();
    const watched = { lease, stop: new AbortController() };
    this.#watched = watched;
    void this.#presence.waitForExit(address, watched.stop.signal).then((hasExited) => {
      if (this.#watched === watched) this.#watched = undefined;
      if (hasExited) this.#enqueue(() => this.#failOver(lease));
    });
  }

  /** Replaces a leader that is gone. Another standby, or the leader itself, may have revoked its lease already. */
  async #failOver(lease: bigint): Promise<void> {
    const revoked = this.#kv.leaseRevoke({ ID: lease }, CALL).catch(() => undefined);
    if (!this.isLeader) await this.#claim(revoked);
    await revoked;
  }

  async #take(): Promise<void> {
    let holder: KeyValue | undefined;
    try {
      [holder] = (await this.#kv.range({ ...EMPTY_RANGE_REQUEST, key: this.#key }, CALL)).kvs.map(decodeKeyValue);
    } catch (error) {
      return this.#failed(0n, error);
    }
    this.#reported = '';
    this.#vacancies = holder === undefined ? this.#vacancies + 1 : 0;
    if (holder === undefined) return this.#claim();
    const { address = '' } = parseLeader(holder.value);
    return this.#silentServers?.addresses.includes(address) ? this.#failOver(holder.lease) : this.#watch(holder);
  }

  /** Takes the key if it is free once `revoked` has settled. The new lease is granted in the meantime. */
  async #claim(revoked?: Promise<unknown>): Promise<void> {
    let granted = 0n;
    try {
      if (!this.#isFit() && this.#vacancies < CONTROLLER_LIMITS.unfitVacancies) return;
      this.#isLastResort = await this.#hasWrongClock();
      if (this.#isLastResort && this.#vacancies < CONTROLLER_LIMITS.wrongClockVacancies) return;
      this.#vacancies = 0;
      granted = (await this.#kv.leaseGrant({ ID: 0n, TTL: CONTROLLER_LIMITS.leadershipTtlSeconds }, CALL)).ID;
      const value = [this.#identity, this.#presence?.address].filter((part) => part !== undefined).join(' ');
      await revoked;
      const taken = await this.#kv.txn(takeIfAbsent(this.#key, value, granted), CALL);
      if (!taken.succeeded) {
        await this.#kv.leaseRevoke({ ID: granted }, CALL);
        return;
      }
      this.#lease = granted;
      this.#renewedMs = this.#clock.nowMs();
      this.#leading = this.#begin(granted, taken.header?.revision ?? 0);
    } catch (error) {
      await this.#failed(granted, error);
    }
  }

  async #begin(lease: bigint, revision: number): Promise<(() => Promise<void>) | undefined> {
    try {
      const onLost = (): void => {
        if (this.#lease === lease) this.stepDown();
      };
      return await this.#lead?.({ kv: this.#kv, key: this.#key, revision, onLost });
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
    this.#onError("a call in the controllers' election failed", error);
  }

  async #renew(): Promise<void> {
    try {
      // A member that cannot apply entries still forwards renewals, which would keep idle controllers in charge.
      if (this.#quorum?.isLost) throw new StoreError('TIMEOUT', NO_QUORUM);
      const { TTL } = await this.#kv.leaseKeepAlive(this.#lease, CALL);
      this.#reported = '';
      if (TTL > 0) {
        this.#renewedMs = this.#clock.nowMs();
        void this.#checkClock();
        return;
      }
    } catch (error) {
      this.#reportOnce(error);
      if (this.#clock.nowMs() - this.#renewedMs < CONTROLLER_LIMITS.leadershipTtlSeconds * 1000) return;
    }
    await this.#resign();
  }

  /** Steps down with a wrong clock, on which controllers would give up Nodes and delete objects too early. */
  async #checkClock(): Promise<void> {
    if (!this.#isLastResort && (await this.#hasWrongClock())) this.stepDown();
  }

  async #hasWrongClock(): Promise<boolean> {
    const status = this.#hasOwnMember ? await this.#kv.status(CALL).catch(() => undefined) : undefined;
    return status?.errors.includes(WRONG_CLOCK) === true;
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
