import { randomUUID } from 'node:crypto';
import { BoundedMap } from '../base/bounded-map.ts';
import { StatusError } from '../kube-client/status-error.ts';
import { CONSOLE_LIMITS } from './limits.ts';
import type { Session } from './sessions.ts';

/** Keeps the plans that users have seen until they confirm them. A plan stays here because it may hold a Secret. */
export class Offers<Plan> {
  readonly #plans = new BoundedMap<string>(CONSOLE_LIMITS.offerBytes, { maxEntryBytes: CONSOLE_LIMITS.offerBytes });

  /** Returns the word with which this session can take the plan. */
  add({ id }: Session, plan: Plan): string {
    const offer = randomUUID();
    this.#plans.set(`${id} ${offer}`, JSON.stringify(plan));
    return offer;
  }

  /** Returns a plan, once. Errors: StatusError 409. */
  take({ id }: Session, offer: unknown): Plan {
    const key = `${id} ${String(offer)}`;
    const text = this.#plans.get(key);
    if (text === undefined) throw new StatusError(409, 'this plan was used already or has expired; open it again');
    this.#plans.delete(key);
    return JSON.parse(text) as Plan;
  }
}
