import { type Event, EventType } from '../proto/gen/etcd.ts';
import type { Shape, Watcher } from './hub-stream.ts';
import { lacksPrevious, type PreparedEvent } from './watch-event.ts';

/** The events of one response. Watchers with the same range and shape share the same `events` array. */
export interface EventBatch {
  readonly events: readonly Event[];
  /** Whether more fragments of the same response follow. */
  readonly fragment: boolean;
  readonly sizeBytes: number;
}

/** The events that match one group. Batches are built at most once per shape and start revision. */
export class GroupDelivery {
  readonly matched: PreparedEvent[] = [];
  /** The matched events that lack their previous value. */
  readonly #incomplete: PreparedEvent[] = [];
  readonly #fragmentBytes: number;
  readonly #formed = new Map<Shape, Map<number, readonly EventBatch[]>>();
  /** The previous result, cached because most watchers of a group need the same batches. */
  #last: { readonly shape: Shape; readonly skip: number; readonly batches: readonly EventBatch[] } | undefined;

  constructor(fragmentBytes: number) {
    this.#fragmentBytes = fragmentBytes;
  }

  add(event: PreparedEvent): void {
    this.matched.push(event);
    if (lacksPrevious(event)) this.#incomplete.push(event);
  }

  /** Reports whether the events have every previous value that `watcher` would be sent. */
  isCompleteFor({ shape, next }: Watcher): boolean {
    if (!shape.prevKv || this.#incomplete.length === 0) return true;
    return !this.#incomplete.some((event) => event.revision >= next && !isFiltered(event, shape));
  }

  /**
   * Returns the batches for `watcher`: none if its filters or start revision exclude all events, several if fragmented.
   */
  batchesFor(watcher: Watcher): readonly EventBatch[] {
    const skip = this.#countBefore(watcher.next);
    if (this.#last?.shape === watcher.shape && this.#last.skip === skip) return this.#last.batches;
    const batches = this.#batchesOf(watcher.shape, skip);
    this.#last = { shape: watcher.shape, skip, batches };
    return batches;
  }

  #batchesOf(shape: Shape, skip: number): readonly EventBatch[] {
    let byStart = this.#formed.get(shape);
    if (byStart === undefined) this.#formed.set(shape, (byStart = new Map()));
    let batches = byStart.get(skip);
    if (batches === undefined) byStart.set(skip, (batches = this.#form(shape, skip)));
    return batches;
  }

  /** Returns the number of matched events before `revision`. The events are ordered by revision. */
  #countBefore(revision: number): number {
    let low = 0;
    let high = this.matched.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.matched[middle]?.revision ?? revision) < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #form(shape: Shape, skip: number): readonly EventBatch[] {
    const limitBytes = shape.fragment ? this.#fragmentBytes : Number.POSITIVE_INFINITY;
    const runs: { readonly events: Event[]; sizeBytes: number }[] = [];
    for (let i = skip; i < this.matched.length; i++) {
      const prepared = this.matched[i] as PreparedEvent;
      if (isFiltered(prepared, shape)) continue;
      const sizeBytes = shape.prevKv
        ? prepared.sizeBytes
        : prepared.sizeBytes - (prepared.withPrevKv.prevKv?.length ?? 0);
      let run = runs.at(-1);
      if (run === undefined || run.sizeBytes + sizeBytes > limitBytes) runs.push((run = { events: [], sizeBytes: 0 }));
      run.events.push(shape.prevKv ? prepared.withPrevKv : prepared.bare);
      run.sizeBytes += sizeBytes;
    }
    return runs.map(({ events, sizeBytes }, i) => ({ events, sizeBytes, fragment: i < runs.length - 1 }));
  }
}

function isFiltered({ bare }: PreparedEvent, shape: Shape): boolean {
  return bare.type === EventType.PUT ? shape.noPut : shape.noDelete;
}
