import { StoreError } from '../../base/store-error.ts';
import type { CommandOptions } from '../../proto/command.ts';
import { type CommandBody, costOf, growsAuth } from '../../proto/command-rules.ts';
import { AlarmType } from '../../proto/gen/etcd.ts';
import type { Applied } from '../../storage/machine/machine.ts';
import type { MemberContext } from '../context.ts';
import type { LocalMember } from '../local-member.ts';
import { type Deadline, withDeadline } from './deadline.ts';
import { overfillsLease } from './lease-size.ts';
import { Reserve } from './reserve.ts';

type Parts = Pick<MemberContext, 'member' | 'background' | 'proposals' | 'reads'>;

/** Checks each command against the member's memory, quota and alarms, proposes it, and raises the NOSPACE alarm. */
export class Admission {
  readonly #member: LocalMember;
  readonly #context: Parts;
  readonly #reserve: Reserve | undefined;

  constructor(context: Parts) {
    const { member } = context;
    this.#member = member;
    this.#context = context;
    this.#reserve = member.config.reserve && new Reserve(member.config.reserve, context);
  }

  /** Proposes a command, and resolves with its local result. Errors: as for `Member.propose`. */
  propose(body: CommandBody, deadline: Deadline, options?: CommandOptions): Promise<Applied> {
    const { machine, budget } = this.#member;
    if (overfillsLease(body, machine, budget.plan)) return Promise.reject(new StoreError('LEASE_TOO_LARGE'));
    if (this.#reserve?.covers(body)) return this.#reserve.propose(body, deadline, options);
    const { background } = this.#context;
    if (background.isMemoryShort && (costOf(body) > 0 || growsAuth(body)))
      return this.#proposeWhenShort(body, deadline, options);
    return this.#propose(body, deadline, options);
  }

  /** Waits for the leader's verdict on a shortage of memory, so that a burst of writes cannot outrun the alarm. */
  async #proposeWhenShort(body: CommandBody, deadline: Deadline, options?: CommandOptions): Promise<Applied> {
    const { verdict } = this.#context.background;
    if (verdict !== undefined) await withDeadline(this.#member.io.clock, deadline, verdict);
    if (!this.#member.isRunning) throw new StoreError('STOPPED');
    // As in etcd, the alarm itself does not stop changes of users and roles.
    if (growsAuth(body) && this.#member.machine.alarms(AlarmType.NOSPACE).length > 0) throw new StoreError('NO_SPACE');
    return this.#propose(body, deadline, options);
  }

  #propose(body: CommandBody, deadline: Deadline, options?: CommandOptions): Promise<Applied> {
    const isRefused = this.#member.machine.refusal(body, this.#member.config.quotaBytes ?? 0) !== undefined;
    if (isRefused) return this.#proposeWhenAccepted(body, deadline, options);
    return this.#context.proposals
      .propose(body, deadline, options)
      .then((applied) => this.#withQuotaAlarm(body, applied));
  }

  async #proposeWhenAccepted(body: CommandBody, deadline: Deadline, options?: CommandOptions): Promise<Applied> {
    await this.#assertAccepted(body, deadline);
    return this.#withQuotaAlarm(body, await this.#context.proposals.propose(body, deadline, options));
  }

  #withQuotaAlarm(body: CommandBody, applied: Applied): Applied | Promise<Applied> {
    const isFull = applied.outcome.type === 'error' && applied.outcome.error.code === 'NO_SPACE';
    return isFull ? this.#raiseAlarmIfFull(body).then(() => applied) : applied;
  }

  /**
   * Keeps a command that would be rejected out of the log. It rechecks after a read barrier, because the client may
   * have learned from another member that space is available again. Without a quorum the command stays rejected, and
   * definitely has no effect. Errors: NO_SPACE, CORRUPT.
   */
  async #assertAccepted(body: CommandBody, deadline: Deadline): Promise<void> {
    await this.#context.reads.barrier(deadline).catch(() => undefined);
    const refusal = this.#member.machine.refusal(body, this.#member.config.quotaBytes ?? 0);
    if (refusal === undefined) return;
    if (refusal.code === 'NO_SPACE') await this.#raiseAlarmIfFull(body);
    throw refusal;
  }

  /**
   * Raises the NOSPACE alarm if a write exceeds this member's quota. The whole cluster then rejects commands that add
   * data until space is available or an operator disarms the alarm.
   */
  async #raiseAlarmIfFull(body: CommandBody): Promise<void> {
    const { quotaBytes = 0 } = this.#member.config;
    if (quotaBytes > 0 && this.#member.machine.size().usedBytes + costOf(body) >= quotaBytes)
      await this.#context.background.exceeded();
  }
}
