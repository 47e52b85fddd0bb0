import { Heap } from '../../base/heap.ts';
import type { Flow } from './flow.ts';
import { SCHEDULER_LIMITS } from './limits.ts';

/**
 * The flows that wait for the thread, in the order in which they get it (`Flow.order`). Nodes have a heap of their own,
 * because there can be thousands: while both heaps begin with a light flow, they take turns.
 */
export class WaitingFlows {
  readonly #nodes = new Heap<Flow>(isBefore);
  readonly #others = new Heap<Flow>(isBefore);
  /** Those among the others that many users have in common, in the order of their turns. A server has two. */
  readonly #common = new Set<Flow>();
  #serial = 0;
  /** The slices since the last one of a common flow. */
  #passingSlices = 0;
  #wasNode = false;

  get size(): number {
    return this.#nodes.size + this.#others.size;
  }

  /** Called when a flow's jobs or its time have changed. */
  update(flow: Flow, nowMs: number): void {
    const heap = flow.isNode ? this.#nodes : this.#others;
    if (!flow.isWaiting) {
      heap.delete(flow);
      return;
    }
    if (flow.heapIndex < 0) flow.serial = this.#serial++;
    if (flow.isCommon) this.#common.add(flow);
    flow.reorder(nowMs);
    heap.place(flow);
  }

  /** Returns the flow for the next slice, among those that `mayRun` allows. */
  choose(nowMs: number, mayRun: (flow: Flow) => boolean): Flow | undefined {
    const node = this.#nodes.find(mayRun);
    const other = this.#others.find(mayRun);
    const best = node === undefined || (other !== undefined && isBefore(other, node)) ? other : node;
    if (best === undefined || best.isFinishing) return best;
    if (this.#passingSlices >= SCHEDULER_LIMITS.maxPassingSlices)
      for (const flow of this.#common) if (mayRun(flow)) return flow;
    const due = this.#wasNode ? other : node;
    return due !== undefined && due !== best && due.time.at(nowMs) < SCHEDULER_LIMITS.lightMs ? due : best;
  }

  /** Called when a flow has started its next jobs. */
  noteSlice(flow: Flow, nowMs: number): void {
    if (flow.isCommon) this.#common.delete(flow);
    this.#passingSlices = flow.isCommon ? 0 : this.#passingSlices + 1;
    if (!flow.isFinishing) this.#wasNode = flow.isNode;
    this.update(flow, nowMs);
  }
}

function isBefore(a: Flow, b: Flow): boolean {
  if (a.isFinishing !== b.isFinishing) return a.isFinishing;
  return a.order < b.order || (a.order === b.order && a.serial < b.serial);
}
