import type { Flow } from './flow.ts';
import { SCHEDULER_LIMITS } from './limits.ts';

/**
 * Compares the flows that have requests in flight. Only few flows can be heavy or have long slices, because their recent
 * times add up to at most that of the thread. Each search here ends after those few, however many others there are.
 */
export class ActiveFlows {
  readonly #active: Flow[] = [];
  /** Includes every heavy flow, also one without requests. Others are dropped when a search meets them. */
  readonly #heavy = new Set<Flow>();

  enter(flow: Flow): void {
    if (flow.active++ === 0) flow.activeIndex = this.#active.push(flow) - 1;
  }

  leave(flow: Flow): void {
    if (--flow.active > 0) return;
    const last = this.#active.pop() as Flow;
    if (last === flow) return;
    last.activeIndex = flow.activeIndex;
    this.#active[flow.activeIndex] = last;
  }

  /** Called when a flow has been charged. */
  noteCharge(flow: Flow, nowMs: number): void {
    if (!flow.isHeavy(nowMs) || this.#heavy.has(flow)) return;
    this.hasHeavy(nowMs, () => false);
    this.#heavy.add(flow);
  }

  hasLight(nowMs: number): boolean {
    return this.#active.some((flow) => !flow.isHeavy(nowMs));
  }

  /** Reports whether one has had fewer long slices than `flow`, which has had some. */
  hasShorter(flow: Flow): boolean {
    return this.#active.some((other) => other.longTime.rank < flow.longTime.rank);
  }

  /** Reports whether a flow that is heavier than `flow` occupies many seats. */
  hasCrowding(flow: Flow, nowMs: number): boolean {
    return this.hasHeavy(
      nowMs,
      ({ active, time }) => active >= SCHEDULER_LIMITS.crowdingRequests && time.rank > flow.time.rank,
    );
  }

  hasHeavy(nowMs: number, matches: (flow: Flow) => boolean): boolean {
    for (const flow of this.#heavy) {
      if (!flow.isHeavy(nowMs)) this.#heavy.delete(flow);
      else if (matches(flow)) return true;
    }
    return false;
  }
}
