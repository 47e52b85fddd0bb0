import type { ResourceDefinition } from '../registry/definition.ts';
import type { UserInfo } from '../request.ts';
import type { Account, Accounts, QueueName } from './accounts.ts';
import type { Reservation } from './body-budget.ts';
import { isAdministrator, isController, resourceName } from './parties.ts';
import { ScheduledJob } from './scheduler.ts';
import type { Row } from './usage.ts';

interface Target {
  readonly queue: QueueName;
  readonly definition: ResourceDefinition | undefined;
  readonly verb: string;
}

const VERBS_OF_ONE_OBJECT: ReadonlySet<string> = new Set(['get', 'create', 'update', 'patch', 'delete']);

/** The cost of one request, from its authentication until `close`. It is charged to an account and to its rows. */
export class RequestCharge extends ScheduledJob {
  readonly account: Account;
  readonly isHeartbeat: boolean;
  readonly #accounts: Accounts;
  readonly #rows: Row[] = [];
  #heldBytes = 0;
  #unsentBytes = 0;
  #watches = 0;
  #isAnswered = false;
  #body: Reservation | undefined;

  constructor(accounts: Accounts, user: UserInfo, { queue, definition, verb }: Target) {
    const account = accounts.accountOf(user);
    super(accounts.scheduler, account.flow(queue));
    this.account = account;
    this.isHeartbeat = queue === 'heartbeats';
    this.#accounts = accounts;
    this.joinsBatches =
      definition !== undefined && VERBS_OF_ONE_OBJECT.has(verb) && (isAdministrator(user) || isController(user));
    account.open++;
    accounts.scheduler.enter(this.flow);
    this.#addRow(accounts.users.row(user.name));
    this.#addRow(accounts.resources.row(definition === undefined ? '' : resourceName(definition)));
  }

  /** Called once the request is authorized, because anybody can invent the name of a namespace. */
  addNamespace(namespace: string): void {
    if (!this.#isAnswered) this.#addRow(this.#accounts.namespaces.row(namespace));
  }

  override charge(costMs: number, nowMs: number): void {
    super.charge(costMs, nowMs);
    this.addTime(costMs);
  }

  /** Adds time to the rows alone: the flow of the connection has paid for it. */
  addTime(costMs: number): void {
    for (const { current } of this.#rows) current.cpuMs += costMs;
  }

  /** Changes the memory that the request holds. */
  hold(sizeBytes: number): void {
    this.#heldBytes += sizeBytes;
    this.account.heldBytes += sizeBytes;
    for (const row of this.#rows) row.memoryBytes += sizeBytes;
  }

  /** Changes the memory that its unread response holds. */
  holdUnsent(sizeBytes: number): void {
    this.#unsentBytes += sizeBytes;
    this.account.unsentBytes += sizeBytes;
    for (const row of this.#rows) row.memoryBytes += sizeBytes;
  }

  /** Resolves when the account has memory for a large body. That stays reserved until the response is ready. */
  admitBody(sizeBytes: number): Promise<void> {
    return new Promise((resolve) => {
      const onGranted = (): void => {
        this.hold(sizeBytes);
        resolve();
      };
      if (!this.#isAnswered) this.account.bodies.reserve((this.#body = { sizeBytes, onGranted }));
    });
  }

  /** Lets a shortage of memory end this watch. Returns a function to call when it is over. */
  allowEnding(end: () => void): () => void {
    this.account.watches.set(end, this.#heldBytes);
    return () => this.account.watches.delete(end);
  }

  countWrite(): void {
    for (const { current } of this.#rows) current.writes++;
  }

  /** Called when the response is ready. A watch continues in the queue of its kind. */
  answer(status: number, { isWatch }: { readonly isWatch: boolean }): void {
    this.#accounts.scheduler.leave(this.flow);
    if (this.#body !== undefined) this.account.bodies.release(this.#body);
    this.#isAnswered = true;
    this.#watches = Number(isWatch);
    if (isWatch) this.flow = this.account.flow('watches');
    for (const row of this.#rows) {
      row.current.requests++;
      row.current.rejected += Number(status === 429);
      row.watches += this.#watches;
    }
  }

  /** Reports whether the request may exceed the seats of its priority level (`Scheduler.isCrowdedOut`). */
  isCrowdedOut(): boolean {
    return this.#accounts.scheduler.isCrowdedOut(this.flow);
  }

  /** Releases what the request holds. Unsent bytes are released by their holder. */
  close(): void {
    this.hold(-this.#heldBytes);
    this.account.open--;
    for (const row of this.#rows) {
      row.open--;
      row.watches -= this.#watches;
    }
  }

  #addRow(row: Row): void {
    row.open++;
    row.memoryBytes += this.#heldBytes + this.#unsentBytes;
    this.#rows.push(row);
  }
}
