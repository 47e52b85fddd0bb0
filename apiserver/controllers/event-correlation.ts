import { CONTROLLER_LIMITS } from './limits.ts';

/** Similar events of one object: they differ in their messages only. */
interface Similar {
  readonly messages: Set<string>;
  lastMs: number;
}

interface Budget {
  tokens: number;
  lastMs: number;
}

/**
 * Keeps an object from filling the store with events. From the tenth similar event on, they are combined into one with
 * a count, and each object has a slowly refilling budget. Source: client-go tools/record/events_cache.go.
 */
export class EventCorrelator {
  readonly #similar = new Map<string, Similar>();
  readonly #budgets = new Map<string, Budget>();

  /**
   * `group` is the key that similar events share. Returns the text to write, and the key of the event that it repeats.
   */
  combine(group: string, message: string, nowMs: number): { readonly key: string; readonly message: string } {
    const { similarEvents, similarMs } = CONTROLLER_LIMITS;
    let similar = this.#similar.get(group);
    if (similar === undefined || nowMs - similar.lastMs > similarMs) similar = { messages: new Set(), lastMs: nowMs };
    similar.messages.add(message);
    similar.lastMs = nowMs;
    remember(this.#similar, group, similar);
    if (similar.messages.size < similarEvents) return { key: JSON.stringify([group, message]), message };
    // The set grows no further.
    for (const first of similar.messages) {
      similar.messages.delete(first);
      break;
    }
    return { key: group, message: `(combined from similar events): ${message}` };
  }

  /** Takes one event from the budget of `source`, which is a reporter and an object. False: it is used up. */
  mayWrite(source: string, nowMs: number): boolean {
    const { eventBurst, eventRefillMs } = CONTROLLER_LIMITS;
    const budget = this.#budgets.get(source) ?? { tokens: eventBurst, lastMs: nowMs };
    const earned = Math.max(0, nowMs - budget.lastMs) / eventRefillMs;
    budget.tokens = Math.min(eventBurst, budget.tokens + earned);
    budget.lastMs = nowMs;
    remember(this.#budgets, source, budget);
    if (budget.tokens < 1) return false;
    budget.tokens--;
    return true;
  }
}

/** Keeps the entries that were used last. */
export function remember<T>(map: Map<string, T>, key: string, value: T): void {
  map.delete(key);
  map.set(key, value);
  if (map.size <= CONTROLLER_LIMITS.rememberedEvents) return;
  const [oldest] = map.keys();
  if (oldest !== undefined) map.delete(oldest);
}
