import { objectPath } from '../store/keys.ts';
import { unreadableObject } from '../store/unreadable.ts';
import { Entry } from './entry.ts';
import { SortedObjects } from './sorted-objects.ts';
import type { Change, Place, UnreadableEntry } from './store-source.ts';
import type { CacheEvent } from './types.ts';

/**
 * The keys of one resource: its objects, and the keys whose values cannot be read. An object that becomes unreadable
 * keeps its last readable state in `objects`, so that no subscriber takes it for deleted.
 */
export class CachedState {
  readonly objects = new SortedObjects<Entry>();
  readonly unreadable = new Map<string, UnreadableEntry>();

  get keyCount(): number {
    return this.objects.size + [...this.unreadable.keys()].filter((path) => !this.objects.get(path)).length;
  }

  revisionAt(place: Place): number | undefined {
    const path = pathOf(place);
    return (this.unreadable.get(path) ?? this.objects.get(path))?.resourceVersion;
  }

  /** Errors: ApiError 500 if the named object is unreadable or, without a name, any of the namespace ('': of all). */
  checkReadable(namespace: string, name?: string): void {
    if (this.unreadable.size === 0) return;
    const found =
      name === undefined
        ? [...this.unreadable.values()].find((one) => namespace === '' || one.namespace === namespace)
        : this.unreadable.get(objectPath(namespace, name));
    if (found !== undefined) throw unreadableObject(found);
  }

  /** Applies a change. Returns its event, unless no readable state is affected. */
  apply({ place, entry, revision }: Change): CacheEvent | undefined {
    const path = pathOf(place);
    if (entry !== undefined && !(entry instanceof Entry)) {
      this.unreadable.set(path, entry);
      return undefined;
    }
    this.unreadable.delete(path);
    const previous = this.objects.get(path);
    if (entry !== undefined) {
      this.objects.set(path, entry);
      return { type: previous ? 'MODIFIED' : 'ADDED', object: entry, previous, resourceVersion: revision };
    }
    if (previous === undefined) return undefined;
    this.objects.delete(path);
    return { type: 'DELETED', object: previous.at(revision), previous, resourceVersion: revision };
  }

  /** Replaces the state and returns the differences as events. Deletions carry `revision`, because theirs is lost. */
  replace(entries: readonly (Entry | UnreadableEntry)[], revision: number): readonly CacheEvent[] {
    const paths = new Set(entries.map(pathOf));
    const gone = this.objects.scan('').filter((old) => !paths.has(pathOf(old)));
    // After a change of the store's history, the same revision may stand for another value.
    const changed = entries.filter(
      (entry) => !(entry instanceof Entry && this.objects.get(pathOf(entry))?.bytes.equals(entry.bytes)),
    );
    if (this.objects.size > 0) changed.sort((a, b) => a.resourceVersion - b.resourceVersion);
    this.unreadable.clear();
    return [
      ...changed.map((entry) => this.apply({ place: entry, entry, revision: entry.resourceVersion })),
      ...gone.map((place) => this.apply({ place, entry: undefined, revision })),
    ].filter((event) => event !== undefined);
  }
}

const pathOf = ({ namespace, name }: Place): string => objectPath(namespace, name);
