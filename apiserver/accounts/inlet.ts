import type { Accounts } from './accounts.ts';
import type { RequestCharge } from './charge.ts';
import { TURN_LIMITS } from './limits.ts';
import { SharedJob } from './turns.ts';

/**
 * The work of one connection until a request has a user: parsing and authentication. It is charged to the user of the
 * connection's previous request.
 */
export class Inlet extends SharedJob {
  readonly #accounts: Accounts;
  #hasUser = false;

  constructor(accounts: Accounts) {
    super(accounts.turns, accounts.strangerShare(0));
    this.#accounts = accounts;
  }

  /** Resolves when input of this size may be processed. */
  admit(sizeBytes: number): Promise<void> {
    if (!this.#hasUser) this.share = this.#accounts.strangerShare(sizeBytes);
    return this.turn();
  }

  /** Like `admit`, for headers that have been read already. Returns false if too many large ones are waiting. */
  async admitHead(sizeBytes: number): Promise<boolean> {
    const share = this.#hasUser ? this.share : this.#accounts.strangerShare(sizeBytes);
    if (sizeBytes > TURN_LIMITS.smallInputBytes && share.waitingBytes > this.#accounts.maxBodyBytes) return false;
    share.waitingBytes += sizeBytes;
    await this.admit(sizeBytes);
    share.waitingBytes -= sizeBytes;
    return true;
  }

  /** Assigns the connection to the account of a request, which also shows the time since the previous one. */
  assign(charge: RequestCharge): void {
    this.#hasUser = true;
    this.share = charge.account.share('input');
    charge.addTime(this.costMs);
    this.costMs = 0;
  }
}
