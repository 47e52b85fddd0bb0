import { assert } from '../base/assert.ts';
import { GroupDelivery } from './delivery.ts';
import type { Watcher } from './hub-stream.ts';
import { RangeIndex } from './range-index.ts';
import type { PreparedEvent } from './watch-event.ts';

/** The watchers of one range [start, end). */
export interface Group {
  readonly start: string;
  readonly end: string;
  readonly watchers: Set<Watcher>;
}

/** Groups watchers by range, so that an event is matched and prepared once for all watchers of a range. */
export class Groups {
  readonly #index = new RangeIndex<Group>();
  #size = 0;

  /** The number of groups. */
  get size(): number {
    return this.#size;
  }

  add(watcher: Watcher): void {
    let group = this.#index.get(watcher.start, watcher.end);
    if (group === undefined) {
      group = { start: watcher.start, end: watcher.end, watchers: new Set() };
      this.#index.set(watcher.start, watcher.end, group);
      this.#size++;
    }
    group.watchers.add(watcher);
  }

  remove(watcher: Watcher): void {
    const group = this.#index.get(watcher.start, watcher.end);
    group?.watchers.delete(watcher);
    if (group?.watchers.size !== 0) return;
    this.#index.delete(watcher.start, watcher.end);
    this.#size--;
  }

  /** Reports whether the range of any watcher contains the key. */
  covers(key: string): boolean {
    let isCovered = false;
    this.#index.covering(key, () => {
      isCovered = true;
    });
    return isCovered;
  }

  groupOf(watcher: Watcher): Group | undefined {
    return this.#index.get(watcher.start, watcher.end);
  }

  /**
   * Returns all watchers. Asserts that no group is empty, that watchers match their group's range, and the group count.
   */
  check(): ReadonlySet<Watcher> {
    const groups = this.#index.all();
    assert(groups.length === this.#size, 'groups are counted');
    const watchers = new Set<Watcher>();
    for (const group of groups) {
      assert(group.watchers.size > 0, 'a group has watchers');
      for (const watcher of group.watchers) {
        assert(watcher.start === group.start && watcher.end === group.end, 'a watcher is in the group of its range');
        watchers.add(watcher);
      }
    }
    return watchers;
  }

  /** Returns the events that match each group, in their original order. */
  match(events: readonly PreparedEvent[], fragmentBytes: number): Map<Group, GroupDelivery> {
    const deliveries = new Map<Group, GroupDelivery>();
    for (const event of events) {
      this.#index.covering(event.key, (group) => {
        let delivery = deliveries.get(group);
        if (delivery === undefined) deliveries.set(group, (delivery = new GroupDelivery(fragmentBytes)));
        delivery.add(event);
      });
    }
    return deliveries;
  }
}
