import { ownText } from '../../base/own-text.ts';
import type { UsageReport } from '../../base/usage-report.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { UserInfo } from '../request.ts';
import { Arrivals } from './arrivals.ts';
import { BodyBudget } from './body-budget.ts';
import { Flow, RecentTime } from './flow.ts';
import { ACCOUNT_LIMITS, SHORTAGE_LIMITS } from './limits.ts';
import { accountName, callerResource, isNode } from './parties.ts';
import { Scheduler } from './scheduler.ts';
import type { StoredBytes } from './stored-bytes.ts';
import { UsageTable } from './usage.ts';

/**
 * The queues of an account, which are scheduled independently. A client's heartbeats and its connections therefore
 * never wait behind its own lists or watch events.
 */
export type QueueName = 'input' | 'requests' | 'heartbeats' | 'watches';

/** An account's use of one or several workers. */
export interface AccountUse {
  readonly heldBytes: number;
  readonly unsentBytes: number;
  /** The recent time of its requests. */
  readonly recentMs: number;
}

const UNUSED: AccountUse = { heldBytes: 0, unsentBytes: 0, recentMs: 0 };

/** What one user, or the service accounts of one namespace, currently use. */
export class Account {
  readonly bodies: BodyBudget;
  /** The estimated memory of its requests and watches, and that of its unread responses. */
  heldBytes = 0;
  unsentBytes = 0;
  /** Its use of the server's other workers. */
  elsewhere = UNUSED;
  /** The memory of each watch that may be ended, by the function that ends it. */
  readonly watches = new Map<() => void, number>();
  /** The requests that are charged to it. */
  open = 0;
  isIdle = false;
  readonly #owner: Pick<Flow, 'longTime' | 'isNode'>;
  readonly #flows: { [queue in QueueName]?: Flow } = {};

  constructor(user: UserInfo, bodyBytes: number) {
    this.#owner = { longTime: new RecentTime(), isNode: isNode(user) };
    this.bodies = new BodyBudget(bodyBytes);
  }

  /** The memory that counts against its limits, on all workers. */
  total(memory: 'heldBytes' | 'unsentBytes'): number {
    return this[memory] + this.elsewhere[memory];
  }

  flow(queue: QueueName): Flow {
    return (this.#flows[queue] ??= new Flow(this.#owner));
  }
}

/** The accounts of one API server. An account exists while it has requests, and for up to two periods afterwards. */
export class Accounts {
  readonly scheduler: Scheduler;
  readonly arrivals: Arrivals;
  /** The clock for code that serves requests: its long loops and its waits continue in their request's time slices. */
  readonly clock: Clock;
  readonly users = new UsageTable();
  readonly namespaces = new UsageTable();
  readonly resources = new UsageTable();
  /** The memory that one account's requests and watches may hold. */
  readonly maxHeldBytes: number;
  readonly maxUnsentBytes: number;
  readonly maxBodyBytes: number;
  /** Its rows are named `RESOURCE USER`. */
  readonly #callers = new UsageTable();
  #callersSinceMs: number;
  readonly #accounts = new Map<string, Account>();
  #shedMs = Number.NEGATIVE_INFINITY;
  readonly #workers: number;
  #elsewhere: ReadonlyMap<string, AccountUse> = new Map();
  readonly #busyMs: () => number;
  /** The start of the previous and of the current period, and the thread's busy time at each. */
  #periods: readonly [previous: Moment, current: Moment];

  /** `limitBytes` is the server's memory limit, and `busyMs` returns how long the thread has been busy in total. */
  constructor(
    clock: Clock,
    host: {
      readonly workers?: number;
      readonly limitBytes?: number | undefined;
      readonly busyMs?: (() => number) | undefined;
    } = {},
  ) {
    const { limitBytes = ACCOUNT_LIMITS.assumedLimitBytes, busyMs = () => 0, workers = 1 } = host;
    this.#workers = workers;
    this.scheduler = new Scheduler(clock);
    this.arrivals = new Arrivals(clock, this.scheduler);
    this.clock = clock.afterMicrotasks === undefined ? clock : { ...clock, job: () => this.scheduler.running };
    this.maxHeldBytes = ACCOUNT_LIMITS.heldShare * limitBytes;
    this.maxUnsentBytes = ACCOUNT_LIMITS.unsentShare * limitBytes;
    this.maxBodyBytes = Math.min(ACCOUNT_LIMITS.maxBodyBytes, ACCOUNT_LIMITS.bodyShare * limitBytes);
    this.#busyMs = busyMs;
    const start = { atMs: clock.nowMs(), busyMs: busyMs() };
    this.#periods = [start, start];
    this.#callersSinceMs = start.atMs;
  }

  accountOf(user: UserInfo): Account {
    this.#rotate();
    const name = accountName(user);
    let account = this.#accounts.get(name);
    if (account === undefined) {
      this.#accounts.set(ownText(name), (account = new Account(user, this.maxBodyBytes)));
      account.elsewhere = this.#elsewhere.get(name) ?? UNUSED;
    }
    account.isIdle = false;
    return account;
  }

  /** Records the use of a kind that some releases lack, so that `keelson upgrade` can name the user. */
  noteCaller(caller: UserInfo, definition: ResourceDefinition): void {
    const user = isNode(caller) ? 'system:nodes' : caller.name;
    this.#callers.row(`${callerResource(definition)} ${user}`).current.requests++;
  }

  /** Ends the oldest watches of each account that holds more than `maxBytes`. They could otherwise last for an hour. */
  shedWatches(maxBytes: number): void {
    const nowMs = this.clock.nowMs();
    if (nowMs - this.#shedMs < SHORTAGE_LIMITS.sampleMs) return;
    this.#shedMs = nowMs;
    for (const account of this.#accounts.values()) {
      // Each worker ends its part of the excess.
      let excessBytes = account.heldBytes * (1 - maxBytes / Math.max(1, account.total('heldBytes')));
      for (const [end, sizeBytes] of account.watches) {
        if (excessBytes <= 0) break;
        excessBytes -= sizeBytes;
        end();
      }
    }
  }

  /** Returns the memory that each account holds, if it holds any. */
  *holdings(): Generator<readonly [name: string, sizeBytes: number]> {
    for (const [name, { heldBytes, unsentBytes }] of this.#accounts)
      if (heldBytes + unsentBytes > 0) yield [name, heldBytes + unsentBytes];
  }

  /** Returns the use of the accounts that matter to other workers. The thread's time and the memory bound their number. */
  heaviest(): ReadonlyMap<string, AccountUse> {
    const uses = new Map<string, AccountUse>();
    const nowMs = this.clock.nowMs();
    for (const [name, account] of this.#accounts) {
      const { heldBytes, unsentBytes } = account;
      const recentMs = account.flow('requests').usedMs(nowMs);
      if (
        recentMs >= ACCOUNT_LIMITS.sharedMs ||
        heldBytes + unsentBytes >= ACCOUNT_LIMITS.sharedPart * this.maxHeldBytes
      )
        uses.set(name, { heldBytes, unsentBytes, recentMs });
    }
    return uses;
  }

  /** Takes the other workers' use. A user who keeps three of them equally busy gets a third of a share on each. */
  useElsewhere(uses: ReadonlyMap<string, AccountUse>): void {
    const nowMs = this.clock.nowMs();
    for (const name of new Set([...this.#elsewhere.keys(), ...uses.keys()])) {
      const account = this.#accounts.get(name);
      if (account === undefined) continue;
      account.elsewhere = uses.get(name) ?? UNUSED;
      const flow = account.flow('requests');
      flow.setCostFactor(Math.min(this.#workers, 1 + account.elsewhere.recentMs / Math.max(1, flow.usedMs(nowMs))));
    }
    this.#elsewhere = uses;
  }

  report(stored: StoredBytes): Omit<UsageReport, 'server' | 'shortages'> {
    this.#rotate();
    const [start] = this.#periods;
    return {
      windowSeconds: Math.round(this.clock.nowMs() - start.atMs) / 1_000,
      busySeconds: Math.round(this.#busyMs() - start.busyMs) / 1_000,
      users: this.users.report(stored.users),
      namespaces: this.namespaces.report(stored.namespaces),
      resources: this.resources.report(stored.resources),
      callers: this.#callers.report({ stored: new Map(), added: new Map() }).flatMap(({ name }) => {
        const [, resource, user = ''] = /^(\S+) (.*)/s.exec(name) ?? [];
        return resource === undefined ? [] : [{ user, resource }];
      }),
    };
  }

  /** Needs no timer: nothing is added without a request, and the report states the length of its window. */
  #rotate(): void {
    const nowMs = this.clock.nowMs();
    const [, current] = this.#periods;
    if (nowMs - current.atMs < ACCOUNT_LIMITS.periodMs) return;
    this.#periods = [current, { atMs: nowMs, busyMs: this.#busyMs() }];
    for (const table of [this.users, this.namespaces, this.resources]) table.rotate();
    for (const [name, account] of this.#accounts) {
      if (account.isIdle && account.open === 0) this.#accounts.delete(name);
      account.isIdle = true;
    }
    if (nowMs - this.#callersSinceMs < ACCOUNT_LIMITS.callersPeriodMs) return;
    this.#callersSinceMs = nowMs;
    this.#callers.rotate();
  }
}

interface Moment {
  readonly atMs: number;
  readonly busyMs: number;
}
