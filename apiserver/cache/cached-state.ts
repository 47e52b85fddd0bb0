import { ownText } from '../../base/own-text.ts';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { objectPath } from '../store/keys.ts';
import { unreadableObject } from '../store/unreadable.ts';
import { Entry } from './entry.ts';
import { Indexes } from './indexes.ts';
import { CACHE_LIMITS } from './limits.ts';
import { Packer, type PackingLimits } from './packer.ts';
import { ObjectsByPath } from './sorted-objects.ts';
import { type Change, isUnreadable, type Place, type UnreadableEntry } from './store-source.ts';
import type { Summary } from './summary.ts';
import type { CacheEvent } from './types.ts';

type Kept = Entry | Summary;

/**
 * The keys of one resource: its objects, and the keys whose values cannot be read. An object that becomes unreadable
 * keeps its last readable state, so that no subscriber takes it for deleted.
 */
export class CachedState {
  readonly objects = new ObjectsByPath<Kept>();
  readonly unreadable = new Map<string, UnreadableEntry>();
  readonly indexes: Indexes;
  /** The size of the objects of each namespace. */
  readonly namespaceBytes = new Map<string, number>();
  /** An estimate of its memory, without packing. */
  heldBytes = 0;
  readonly #packer: Packer;
  readonly #packing: PackingLimits | undefined;
  readonly #clock: Clock;

  constructor(clock: Clock, packing?: PackingLimits) {
    this.#packing = packing;
    this.#packer = new Packer(packing);
    this.#clock = clock;
    this.indexes = new Indexes(this.objects, clock);
  }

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
    const path = entry === undefined || isUnreadable(entry) ? pathOf(place) : entry.path;
    if (entry !== undefined && isUnreadable(entry)) {
      this.unreadable.set(path, entry);
      return undefined;
    }
    this.unreadable.delete(path);
    const previous = this.objects.get(path);
    const event = entry === undefined ? previous && deletion(previous, revision) : write(entry, previous);
    if (previous !== undefined) this.#release(previous);
    if (entry !== undefined) this.#set(entry);
    else this.objects.delete(path);
    if (event !== undefined) this.indexes.apply(event);
    return event;
  }

  /** Replaces a current object with its summary, or the reverse. That is no event. */
  exchange(previous: Kept, next: Kept): void {
    this.#release(previous);
    this.#set(next);
    this.indexes.apply(write(next, previous));
  }

  /**
   * Builds the state that holds `entries`, in slices, and returns it with its differences from this one, which must not
   * change meanwhile. Deletions carry `revision`, because theirs is lost.
   */
  async successor(
    entries: readonly (Kept | UnreadableEntry)[],
    revision: number,
    { isNewHistory = false } = {},
  ): Promise<{ readonly state: CachedState; readonly differences: readonly CacheEvent[] }> {
    const state = new CachedState(this.#clock, this.#packing);
    const pacer = new Pacer(this.#clock);
    const differences: CacheEvent[] = [];
    await pacer.each(entries, (entry) => {
      const previous = this.objects.get(isUnreadable(entry) ? pathOf(entry) : entry.path);
      if (isUnreadable(entry)) state.unreadable.set(pathOf(entry), entry);
      const isNew = !isUnreadable(entry) && (previous === undefined || !isSame(entry, previous, { isNewHistory }));
      if (isNew) differences.push(write(entry, previous));
      const kept = isNew ? entry : previous;
      if (kept !== undefined) state.#set(kept);
    });
    if (this.objects.size > 0) differences.sort((a, b) => a.resourceVersion - b.resourceVersion);
    await pacer.each(this.objects.scan(''), (old) => {
      if (state.objects.get(old.path) === undefined) differences.push(deletion(old, revision));
    });
    return { state, differences };
  }

  #set(entry: Kept): void {
    this.objects.set(entry);
    if (entry instanceof Entry) this.#packer.add(entry);
    this.heldBytes += memoryOf(entry);
    this.#count(entry.namespace, entry.sizeBytes);
  }

  #release(entry: Kept): void {
    if (entry instanceof Entry) this.#packer.remove(entry);
    this.heldBytes -= memoryOf(entry);
    this.#count(entry.namespace, -entry.sizeBytes);
  }

  #count(namespace: string, sizeBytes: number): void {
    const known = this.namespaceBytes.get(namespace);
    if (known === undefined) this.namespaceBytes.set(ownText(namespace), sizeBytes);
    else if (known + sizeBytes === 0) this.namespaceBytes.delete(namespace);
    else this.namespaceBytes.set(namespace, known + sizeBytes);
  }
}

const memoryOf = (entry: Kept): number =>
  entry instanceof Entry ? CACHE_LIMITS.entryBytes + entry.sizeBytes : entry.heldBytes;

const pathOf = ({ namespace, name }: Place): string => objectPath(namespace, name);

/** After a change of the store's history, the same revision may stand for another value. */
const isSame = (a: Kept, b: Kept, { isNewHistory }: { readonly isNewHistory: boolean }): boolean =>
  a.isSummary || b.isSummary ? !isNewHistory && a.resourceVersion === b.resourceVersion : a.bytes.equals(b.bytes);

const write = (object: Kept, previous: Kept | undefined): CacheEvent => ({
  type: previous ? 'MODIFIED' : 'ADDED',
  object,
  previous,
  resourceVersion: object.resourceVersion,
});

const deletion = (previous: Kept, resourceVersion: number): CacheEvent => ({
  type: 'DELETED',
  object: previous.at(resourceVersion),
  previous,
  resourceVersion,
});
