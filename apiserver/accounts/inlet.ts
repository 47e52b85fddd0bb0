import type { Accounts } from './accounts.ts';
import type { RequestCharge } from './charge.ts';
import { SCHEDULER_LIMITS } from './limits.ts';
import { ScheduledJob } from './scheduler.ts';

/**
 * The work of one connection until a request has a user: parsing and authentication. It is charged to the user of the
 * connection's previous request.
 */
export class Inlet extends ScheduledJob {
  readonly #accounts: Accounts;
  #hasUser = false;
  /** How long its latest input has waited for the thread. */
  waitedMs = 0;

  constructor(accounts: Accounts) {
    super(accounts.scheduler, accounts.arrivals.inputFlow(0));
    this.#accounts = accounts;
  }

  /** Resolves when input of this size may be processed. */
  async admit(sizeBytes: number): Promise<void> {
    if (!this.#hasUser) this.flow = this.#accounts.arrivals.inputFlow(sizeBytes);
    const { clock } = this.#accounts;
    const sinceMs = clock.nowMs();
    await this.nextSlice();
    this.waitedMs = clock.nowMs() - sinceMs;
  }

  /** Like `admit`, for headers that have been read already. Returns false if too many large ones are waiting. */
  async admitHead(sizeBytes: number): Promise<boolean> {
    const flow = this.#hasUser ? this.flow : this.#accounts.arrivals.inputFlow(sizeBytes);
    if (sizeBytes > SCHEDULER_LIMITS.smallInputBytes && flow.waitingBytes > this.#accounts.maxBodyBytes) return false;
    flow.waitingBytes += sizeBytes;
    await this.admit(sizeBytes);
    flow.waitingBytes -= sizeBytes;
    return true;
  }

  /** Assigns the connection to the account of a request, which also shows the time since the previous one. */
  assign(charge: RequestCharge): void {
    this.#hasUser = true;
    this.flow = charge.account.flow('input');
    charge.addTime(this.costMs);
    this.costMs = 0;
  }
}
