import { StoreError } from '../../base/store-error.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import type { LeaseTimes } from '../../proto/gen/command.ts';
import type { LeaseCheckpoint } from '../../proto/gen/etcd.ts';
import type { Deadlines } from '../../storage/lease/deadlines.ts';
import type { Applied } from '../../storage/machine/machine.ts';
import { MEMBER_LIMITS } from '../limits.ts';

export interface LeaseCheckpointsOptions {
  readonly exists: (lease: bigint) => boolean;
  /** Appends to this leader's log at once, or drops the command. */
  readonly append: (body: CommandBody) => void;
  /** Resolves when the command is applied. */
  readonly propose: (body: CommandBody) => Promise<unknown>;
}

/**
 * Passes the remaining TTLs of leases to the next leader through the log. They are not replicated state: without a
 * checkpoint a lease gets its full TTL, which is always safe. No checkpoint outlives an acknowledged renewal: its own
 * leader withdraws it first, and it ends with the first entry of a later term, whose leader may not record any.
 */
export class LeaseCheckpoints {
  readonly #options: LeaseCheckpointsOptions;
  readonly #remaining = new Map<bigint, number>();
  /** This member has seen every entry after `#seenAfter`, up to `#index`. All of them are of `#term`. */
  #seenAfter = 0;
  #index = 0;
  #term = 0;
  /** The indexes of the grants among these entries. An earlier checkpoint is of another lease with the same id. */
  readonly #grantedAt = new Map<bigint, number>();
  /** On the leader: for each lease, the time of its last checkpoint, until a withdrawal after that one is applied. */
  #recorded = new Map<bigint, number>();
  #nextMs = 0;

  constructor(options: LeaseCheckpointsOptions) {
    this.#options = options;
  }

  /** Returns the seconds left by lease, for a new leader that has not yet reported its first entry, at `index`. */
  inherit(index: number): ReadonlyMap<bigint, number> {
    return index === this.#index + 1 ? this.#remaining : new Map();
  }

  /** Called for every applied entry. */
  applied({ index, leases, outcome }: Pick<Applied, 'index' | 'leases' | 'outcome'>, term: number): void {
    if (term !== this.#term || index !== this.#index + 1) {
      this.#remaining.clear();
      this.#grantedAt.clear();
      this.#recorded = new Map();
      this.#seenAfter = index - 1;
      this.#term = term;
      this.#nextMs = 0;
    }
    this.#index = index;
    for (const { type, id } of leases) {
      this.#remaining.delete(id);
      this.#recorded.delete(id);
      if (type === 'granted') this.#grantedAt.set(id, index);
      else this.#grantedAt.delete(id);
    }
    if (outcome.type === 'leaseTimes') this.#take(outcome.times);
  }

  /** Records the leader's deadlines when that is due. */
  record(deadlines: Deadlines, nowMs: number): void {
    if (nowMs < this.#nextMs) return;
    const { leaseCheckpointMs, leaseCheckpointMsPerLease, maxCheckpointsPerEntry } = MEMBER_LIMITS;
    const aged = Array.from(deadlines.aged(nowMs), ([ID, remainingTTL]) => ({ ID, remainingTTL }));
    this.#nextMs = nowMs + leaseCheckpointMs + aged.length * leaseCheckpointMsPerLease;
    for (const { ID } of aged) this.#recorded.set(ID, nowMs);
    for (let at = 0; at < aged.length; at += maxCheckpointsPerEntry)
      this.#options.append(this.#commandOf(aged.slice(at, at + maxCheckpointsPerEntry)));
  }

  /** Withdraws the checkpoints of leases that this leader has just renewed. Errors: NOT_LEADER, those of `propose`. */
  async withdraw(ids: readonly bigint[]): Promise<void> {
    const recorded = this.#recorded;
    const outdated = ids.filter((id) => recorded.has(id)).map((ID) => ({ ID, atMs: recorded.get(ID) }));
    if (outdated.length === 0) return;
    await this.#options.propose(this.#commandOf(outdated.map(({ ID }) => ({ ID, remainingTTL: 0 }))));
    // In a later term the withdrawal comes too late: its leader has used the checkpoints.
    if (recorded !== this.#recorded) throw new StoreError('NOT_LEADER');
    for (const { ID, atMs } of outdated) if (recorded.get(ID) === atMs) recorded.delete(ID);
  }

  #take({ asOf, checkpoints }: LeaseTimes): void {
    for (const { ID, remainingTTL } of checkpoints) {
      const isCurrent = asOf >= (this.#grantedAt.get(ID) ?? this.#seenAfter);
      if (remainingTTL > 0 && isCurrent && this.#options.exists(ID)) this.#remaining.set(ID, remainingTTL);
      else this.#remaining.delete(ID);
    }
  }

  #commandOf(checkpoints: readonly LeaseCheckpoint[]): CommandBody {
    return { case: 'leaseTimes', leaseTimes: { asOf: this.#index, checkpoints } };
  }
}
