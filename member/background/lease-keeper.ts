import type { MemberId } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import type {
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  ResponseHeader,
} from '../../proto/gen/etcd.ts';
import { Deadlines } from '../../storage/lease/deadlines.ts';
import type { Applied, Machine } from '../../storage/machine/machine.ts';
import { atLeader } from '../clients/at-leader.ts';
import { type Deadline, pause } from '../clients/deadline.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { PeerQuestion, PeerResult } from '../peers/calls.ts';
import { resultOf } from '../peers/peers.ts';
import { ForwardedRenewals, UNDECIDED } from './forwarded-renewals.ts';
import type { LeaseCheckpoints } from './lease-checkpoints.ts';

export interface LeaseKeeperOptions {
  readonly clock: Clock;
  readonly machine: () => Machine;
  readonly electionMs: number;
  readonly leader: () => MemberId;
  readonly isLeader: () => boolean;
  /** Resolves once this member is confirmed as leader after the call and has applied the commit index. */
  readonly confirmLeadership: (deadline: Deadline) => Promise<void>;
  readonly ask: (member: MemberId, call: PeerQuestion, timeoutMs: number) => Promise<PeerResult>;
  /** Schedules `run` after the inputs that are already available have been processed. */
  readonly soon: (run: () => void) => void;
  readonly revoke: (id: bigint) => void;
  readonly checkpoints: LeaseCheckpoints | undefined;
  readonly header: () => ResponseHeader;
}

/**
 * Manages lease expiry. Leases are granted and revoked through the log, but only the leader knows their deadlines, on
 * its own clock. Renewals and TTL queries go to the leader, which first confirms its leadership.
 */
export class LeaseKeeper {
  readonly #options: LeaseKeeperOptions;
  readonly #deadlines = new Deadlines();
  readonly #forwarded: ForwardedRenewals;
  #isPrimary = false;
  #nextCheckMs = 0;
  /** The last revoke of a full portion. When it is applied, the next portion follows. */
  #awaited: bigint | undefined;
  /** The revokes that `tick` has not returned yet. */
  #unreported = 0;

  /** The number of renewals that this member handled as leader. */
  renewed = 0;

  constructor(options: LeaseKeeperOptions) {
    this.#options = options;
    this.#forwarded = new ForwardedRenewals(options);
  }

  /**
   * Takes over lease expiry. Called when the leader has applied an entry of its own term, and so has all of its
   * predecessor's. Repeated calls have no effect.
   */
  promote(): void {
    if (this.#isPrimary) return;
    const { clock, machine, electionMs, checkpoints } = this.#options;
    this.#deadlines.promote(machine().grantedLeases, { nowMs: clock.nowMs(), extendMs: electionMs });
    for (const [id, seconds] of checkpoints?.inherit(machine().applied) ?? [])
      this.#deadlines.shorten(id, clock.nowMs() + electionMs + seconds * 1000);
    this.#isPrimary = true;
  }

  demote(): void {
    this.#isPrimary = false;
    this.#deadlines.demote();
  }

  applied(applied: Applied, term: number): void {
    this.#options.checkpoints?.applied(applied, term);
    for (const lease of applied.leases) {
      if (lease.type === 'granted') this.#deadlines.granted(lease.id, lease.ttlSeconds, this.#options.clock.nowMs());
      else this.#revoked(lease.id);
    }
  }

  #revoked(id: bigint): void {
    this.#deadlines.revoked(id);
    if (id !== this.#awaited) return;
    this.#awaited = undefined;
    this.#options.soon(() => this.#revokeExpired());
  }

  #revokeExpired(): void {
    const { clock, isLeader, revoke } = this.#options;
    if (!this.#isPrimary || !isLeader()) return;
    const expired = this.#deadlines.expired(clock.nowMs(), MEMBER_LIMITS.maxRevokesAtOnce);
    this.#awaited = expired[MEMBER_LIMITS.maxRevokesAtOnce - 1];
    this.#unreported += expired.length;
    for (const id of expired) revoke(id);
  }

  /** Proposes revokes for expired leases, and returns their number since the last call. */
  tick(): number {
    const nowMs = this.#options.clock.nowMs();
    this.#deadlines.inherit();
    if (!this.#isPrimary || nowMs < this.#nextCheckMs) return 0;
    this.#nextCheckMs = nowMs + MEMBER_LIMITS.leaseCheckMs;
    this.#options.checkpoints?.record(this.#deadlines, nowMs);
    this.#revokeExpired();
    const count = this.#unreported;
    this.#unreported = 0;
    return count;
  }

  /** Renews a lease on the leader. The TTL is 0 if it does not exist. Errors: TIMEOUT, those of the deadline. */
  keepAlive(id: bigint, deadline: Deadline): Promise<LeaseKeepAliveResponse> {
    return atLeader(this.#options, deadline, {
      here: () => this.keepAliveHere(id, deadline),
      there: async (leader) => {
        const TTL = await this.#forwarded.renew(id, leader, deadline.atMs);
        return { header: this.#options.header(), ID: id, TTL };
      },
    });
  }

  /** Returns a lease's remaining TTL, or -1 if it does not exist. Errors: TIMEOUT, those of the deadline. */
  async timeToLive(request: LeaseTimeToLiveRequest, deadline: Deadline): Promise<LeaseTimeToLiveResponse> {
    const call = { case: 'leaseTimeToLive', leaseTimeToLive: request } as const;
    return atLeader(this.#options, deadline, {
      here: () => this.timeToLiveHere(request, deadline),
      there: async (leader, timeoutMs) =>
        resultOf(await this.#options.ask(leader, call, timeoutMs), 'leaseTimeToLive').leaseTimeToLive,
    });
  }

  /** Renews a lease on this member, which must be the leader. Errors: NOT_LEADER. */
  async keepAliveHere(id: bigint, deadline: Deadline): Promise<LeaseKeepAliveResponse> {
    const { clock, header, checkpoints } = this.#options;
    await this.#ensurePrimary(deadline);
    const filled = header(); // taken before the renewal, as in etcd
    for (;;) {
      const TTL = this.#renew(id, clock.nowMs());
      if (TTL !== undefined && checkpoints !== undefined) await checkpoints.withdraw([id]);
      if (TTL !== undefined) return { header: filled, ID: id, TTL };
      if (clock.nowMs() >= deadline.atMs) throw new StoreError('TIMEOUT');
      await pause(clock, MEMBER_LIMITS.proposeRetryMs);
      if (!this.#isPrimary) throw new StoreError('NOT_LEADER');
    }
  }

  /** Renews a batch of forwarded leases on this member, which must be the leader. Errors: NOT_LEADER. */
  async renewHere(
    leases: readonly { readonly ID: bigint }[],
    deadline: Deadline,
  ): Promise<readonly { readonly TTL: number }[]> {
    await this.#ensurePrimary(deadline);
    const nowMs = this.#options.clock.nowMs();
    const renewed = leases.map(({ ID }) => ({ TTL: this.#renew(ID, nowMs) ?? UNDECIDED }));
    await this.#options.checkpoints?.withdraw(leases.map(({ ID }) => ID));
    return renewed;
  }

  /** Returns a lease's remaining TTL on this member, which must be the leader. Errors: NOT_LEADER. */
  async timeToLiveHere(request: LeaseTimeToLiveRequest, deadline: Deadline): Promise<LeaseTimeToLiveResponse> {
    const { clock, machine, header } = this.#options;
    await this.#ensurePrimary(deadline);
    const lease = machine().lease(request.ID);
    const remainingMs = this.#deadlines.remainingMs(request.ID, clock.nowMs());
    if (lease === undefined || remainingMs === undefined) {
      return { header: header(), ID: request.ID, TTL: -1, grantedTTL: 0, keys: [] };
    }
    const TTL = Math.max(0, Math.floor(remainingMs / 1000));
    return {
      header: header(),
      ID: request.ID,
      TTL,
      grantedTTL: lease.grantedTtlSeconds,
      keys: request.keys ? lease.keys : [],
    };
  }

  /**
   * Returns the new TTL, or 0 if the lease does not exist. Returns undefined if it has expired but still exists,
   * because the log decides whether it is revoked.
   */
  #renew(id: bigint, nowMs: number): number | undefined {
    if (this.#options.machine().leaseKeys(id) === undefined) return 0;
    const ttl = this.#deadlines.renew(id, nowMs);
    if (ttl !== undefined) this.renewed++;
    return ttl;
  }

  async #ensurePrimary(deadline: Deadline): Promise<void> {
    const { isLeader, confirmLeadership } = this.#options;
    if (!isLeader()) throw new StoreError('NOT_LEADER');
    await confirmLeadership(deadline);
    if (!this.#isPrimary) throw new StoreError('NOT_LEADER');
  }
}
