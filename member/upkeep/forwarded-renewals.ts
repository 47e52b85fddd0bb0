import type { MemberId } from '../../base/brand.ts';
import type { Clock } from '../../io/interfaces.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { PeerQuestion, PeerResult } from '../peers/calls.ts';
import { resultOf } from '../peers/peers.ts';

/** In place of a time to live: the lease has run out but is still there. */
export const UNDECIDED = -1;

export interface ForwardedRenewalsOptions {
  readonly clock: Clock;
  readonly ask: (member: MemberId, call: PeerQuestion, timeoutMs: number) => Promise<PeerResult>;
  /** Whether the leader understands a message of several renewals. */
  readonly takesMany: (leader: MemberId) => boolean;
  /** Calls back when the inputs that are at hand have been taken in. */
  readonly soon: (run: () => void) => void;
}

/** Renewals that leave together, and the times to live that come back in their order. */
interface Batch {
  readonly leader: MemberId;
  readonly leases: { readonly ID: bigint }[];
  /** When the last of them has no time left: one that is in a hurry cuts no other short. */
  untilMs: number;
  readonly renewed: Promise<readonly { readonly TTL: number }[]>;
}

/**
 * Renewals that this member's clients want of a leader elsewhere. Clients ask by the dozen: what came in one turn costs
 * one message to the leader, and one from it.
 */
export class ForwardedRenewals {
  readonly #options: ForwardedRenewalsOptions;
  #gathering: Batch | undefined;

  constructor(options: ForwardedRenewalsOptions) {
    this.#options = options;
  }

  /** The lease's new time to live; 0 when there is no such lease. Errors: StoreError. */
  async renew(id: bigint, leader: MemberId, untilMs: number): Promise<number> {
    const { clock, takesMany, ask } = this.#options;
    if (takesMany(leader)) {
      const batch = this.#batchFor(leader);
      batch.untilMs = Math.max(batch.untilMs, untilMs);
      const at = batch.leases.push({ ID: id }) - 1;
      const TTL = (await batch.renewed)[at]?.TTL ?? UNDECIDED;
      if (TTL !== UNDECIDED) return TTL;
    }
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
