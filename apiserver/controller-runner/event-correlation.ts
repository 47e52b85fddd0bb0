import { BoundedMap } from '../../base/bounded-map.ts';
import { CONTROLLER_LIMITS } from './limits.ts';

/** Similar events of one object: they differ in their messages only. */
interface Similar {
  readonly messages: readonly string[];
  readonly lastMs: number;
}

interface Budget {
  readonly tokens: number;
  readonly lastMs: number;
}

/**
 * Keeps an object from filling the store with events. From the tenth similar event on, they are combined into one with
 * a count, and each object has a slowly refilling budget. Source: client-go tools/record/events_cache.go.
 */
export class EventCorrelator {
  readonly #similar = new BoundedMap<Similar>(CONTROLLER_LIMITS.rememberedEventsBytes);
  readonly #budgets = new BoundedMap<Budget>(CONTROLLER_LIMITS.rememberedEventsBytes);

  /**
   * `group` is the key that similar events share. Returns the text to write, and the key of the event that it repeats.
   */
  combine(group: string, message: string, nowMs: number): { readonly key: string; readonly message: string } {
    const { similarEvents, similarMs } = CONTROLLER_LIMITS;
    const similar = this.#similar.get(group);
    const earlier = similar === undefined || nowMs - similar.lastMs > similarMs ? [] : similar.messages;
    const messages = earlier.includes(message) ? earlier : [...earlier, message];
    this.#similar.set(group, { messages: messages.slice(1 - similarEvents), lastMs: nowMs });
    if (messages.length < similarEvents) return { key: JSON.stringify([group, message]), message };
    return { key: group, message: `(combined from similar events): ${message}` };
  }

  /** Takes one event from the budget of `source`, which is a reporter and an object. False: it is used up. */
  mayWrite(source: string, nowMs: number): boolean {
    const { eventBurst, eventRefillMs } = CONTROLLER_LIMITS;
    const budget = this.#budgets.get(source) ?? { tokens: eventBurst, lastMs: nowMs };
    const earned = Math.max(0, nowMs - budget.lastMs) / eventRefillMs;
    const tokens = Math.min(eventBurst, budget.tokens + earned);
    this.#budgets.set(source, { tokens: tokens < 1 ? tokens : tokens - 1, lastMs: nowMs });
    return tokens >= 1;
  }
}
