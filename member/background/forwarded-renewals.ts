import type { MemberId } from '../../base/brand.ts';
import type { Clock } from '../../io/interfaces.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { PeerQuestion, PeerResult } from '../peers/calls.ts';
import { resultOf } from '../peers/peers.ts';

/** A special TTL for a lease that has expired but is not revoked yet. */
export const UNDECIDED = -1;

export interface ForwardedRenewalsOptions {
  readonly clock: Clock;
  readonly ask: (member: MemberId, call: PeerQuestion, timeoutMs: number) => Promise<PeerResult>;
  /** Schedules `run` after the inputs that are already available have been processed. */
  readonly soon: (run: () => void) => void;
}

/** Renewals that are sent together, and their resulting TTLs in the same order. */
interface Batch {
  readonly leader: MemberId;
  readonly leases: { readonly ID: bigint }[];
  /** The latest deadline in the batch, so that a short deadline does not cut off the others. */
  untilMs: number;
  readonly renewed: Promise<readonly { readonly TTL: number }[]>;
}

/** Forwards lease renewals to the leader. The renewals of one turn share one request and one response. */
export class ForwardedRenewals {
  readonly #options: ForwardedRenewalsOptions;
  #gathering: Batch | undefined;

  constructor(options: ForwardedRenewalsOptions) {
    this.#options = options;
  }

  /** Renews a lease and returns its new TTL, or 0 if it does not exist. Errors: StoreError. */
  async renew(id: bigint, leader: MemberId, untilMs: number): Promise<number> {
    const { clock, ask } = this.#options;
    const batch = this.#batchFor(leader);
    batch.untilMs = Math.max(batch.untilMs, untilMs);
    const at = batch.leases.push({ ID: id }) - 1;
    const TTL = (await batch.renewed)[at]?.TTL ?? UNDECIDED;
    if (TTL !== UNDECIDED) return TTL;
    const call = { case: 'leaseKeepAlive', leaseKeepAlive: { ID: id } } as const;
    return resultOf(await ask(leader, call, untilMs - clock.nowMs()), 'leaseKeepAlive').leaseKeepAlive.TTL;
  }

  #batchFor(leader: MemberId): Batch {
    const { clock, soon, ask } = this.#options;
    const open = this.#gathering;
    if (open?.leader === leader && open.leases.length < MEMBER_LIMITS.maxRenewalsPerCall) return open;
    const leases: Batch['leases'] = [];
    const renewed = new Promise<void>((resolve) => soon(resolve)).then(async () => {
      if (this.#gathering === batch) this.#gathering = undefined;
      const call = { case: 'leaseRenewals', leaseRenewals: { leases } } as const;
      return resultOf(await ask(leader, call, batch.untilMs - clock.nowMs()), 'leaseRenewals').leaseRenewals.leases;
    });
    const batch: Batch = { leader, leases, untilMs: 0, renewed };
    this.#gathering = batch;
    return batch;
  }
}
