import type { CommandOptions } from '../../proto/command.ts';
import { type CommandBody, costOf } from '../../proto/command-rules.ts';
import { AlarmType, type RequestOp, type TxnRequest } from '../../proto/gen/etcd.ts';
import type { ActiveAlarm, Applied } from '../../storage/machine/machine.ts';
import type { ReserveConfig } from '../config.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import type { Deadline } from './deadline.ts';
import type { Proposals } from './proposals.ts';

/**
 * Proposes the writes that must succeed on a full store. Such a command carries a higher quota, and is proposed between
 * commands that clear the NOSPACE alarms and raise them again.
 *
 * The commands of one turn are adjacent in the log, unless a failure or their size separates them. Other writes still
 * carry the ordinary quota then, and `SpaceGuard` raises a lost automatic alarm again.
 */
export class Reserve {
  readonly #config: ReserveConfig;
  readonly #member: LocalMember;
  readonly #proposals: Proposals;
  /** The size at which the store was first found over its quota. That is far above a quota that was lowered. */
  #fullBytes: number | undefined;

  constructor(config: ReserveConfig, parts: { readonly member: LocalMember; readonly proposals: Proposals }) {
    this.#config = config;
    this.#member = parts.member;
    this.#proposals = parts.proposals;
  }

  /** Reports whether a command needs space, and may take it from the reserve. */
  covers(body: CommandBody): boolean {
    const { coversKey, maxLeaseSeconds } = this.#config;
    if (body.case === 'leaseGrant') return body.leaseGrant.TTL <= maxLeaseSeconds;
    if (body.case === 'put') return coversKey(body.put.key);
    return body.case === 'txn' && putsOnly(body.txn, coversKey) && costOf(body) > 0;
  }

  /** Proposes a command that the reserve covers. Errors: see Proposals.propose; those of a read barrier. */
  async propose(body: CommandBody, deadline: Deadline, options?: CommandOptions): Promise<Applied> {
    for (let attempt = 1; ; attempt++) {
      // A member that lags would raise an alarm again that has been cleared.
      if (this.#alarms().length > 0) await this.#member.readBarrier(deadline);
      const alarms = this.#alarms();
      const [, applied] = await Promise.all([
        this.#change(alarms, { active: false }),
        this.#proposals.propose(body, deadline, { ...options, quotaBytes: this.#quotaBytes() }),
        this.#change(alarms, { active: true }),
      ]);
      // Another alarm may have been raised meanwhile. A rejected command has no effect.
      const isFull = applied.outcome.type === 'error' && applied.outcome.error.code === 'NO_SPACE';
      if (!isFull || attempt === MEMBER_LIMITS.reserveAttempts) return applied;
    }
  }

  #alarms(): readonly ActiveAlarm[] {
    return this.#member.machine.alarms(AlarmType.NOSPACE);
  }

  /** Uses the member's own deadline, so that a caller who gives up leaves no alarm cleared. */
  #change(alarms: readonly ActiveAlarm[], { active }: { readonly active: boolean }): Promise<unknown> {
    const propose = (alarm: ActiveAlarm): Promise<Applied> =>
      this.#proposals.propose({ case: 'alarm', alarm: { ...alarm, active } }, this.#member.deadline());
    return Promise.allSettled(alarms.map(propose));
  }

  #quotaBytes(): number {
    const { quotaBytes = 0 } = this.#member.config;
    if (quotaBytes === 0) return 0;
    const { usedBytes } = this.#member.machine.size();
    this.#fullBytes = usedBytes < quotaBytes ? undefined : (this.#fullBytes ?? usedBytes);
    return (this.#fullBytes ?? quotaBytes) + this.#config.sizeBytes;
  }
}

function putsOnly({ success, failure }: TxnRequest, coversKey: ReserveConfig['coversKey']): boolean {
  const isCovered = ({ request }: RequestOp): boolean => {
    if (request?.case === 'requestPut') return coversKey(request.requestPut.key);
    return request?.case !== 'requestTxn' || putsOnly(request.requestTxn, coversKey);
  };
  return success.every(isCovered) && failure.every(isCovered);
}
