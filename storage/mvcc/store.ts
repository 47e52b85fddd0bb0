import { assert } from '../../base/assert.ts';
import { byteStringAt, EMPTY_BYTES } from '../../base/bytes.ts';
import { EventType } from '../../proto/gen/etcd.ts';
import { ChangeLog } from './change-log.ts';
import { checkKeys } from './check-keys.ts';
import { type KeyId, NO_KEY } from './key-records.ts';
import { encodeTombstone, keyValueSize, parseKeyValue, writeKeyValue } from './key-value.ts';
import { Keys } from './keys.ts';
import { MVCC_LIMITS } from './limits.ts';
import { type EntryInput, NO_INPUT, type RevisionPair } from './loaded-values.ts';
import { encodeRevisionKey } from './revision-key.ts';
import { Slabs } from './slabs.ts';
import { TombstoneRow } from './tombstone-row.ts';

/** A backend put in the `revision` keyspace. */
export interface RevisionRow {
  readonly op: 'put';
  readonly space: 'revision';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Receives rows in the order in which they must be written. */
export interface RowSink {
  push(row: RevisionRow): unknown;
}

/**
 * One change of a write. `kv` and `prevKv` are encoded KeyValues. `prevKv` is the value before the whole write, and is
 * empty if that was not loaded.
 */
export interface Change {
  readonly key: string;
  readonly event: { readonly type: number; readonly kv: Uint8Array; readonly prevKv: Uint8Array | undefined };
}

/** Notified when a key is attached to or detached from a lease. */
export interface LeaseLinks {
  attach(lease: bigint, key: string): void;
  detach(lease: bigint, key: string): void;
}

/**
 * The multi-version store: each key's current value and revision history. Invariants: revisions only increase, and
 * every revision above the compact revision is in `changes`.
 */
export class Store {
  readonly keys = new Keys();
  /** The cache of the newest values of live keys. */
  readonly slabs = new Slabs(this.keys.records);
  readonly changes = new ChangeLog();
  readonly #links: LeaseLinks;
  readonly #write: Write;
  /** The newest revision of finished writes; an empty store is at 1. */
  revision = 1;
  /** History below this revision is gone. 0 if the store was never compacted. */
  compactRevision = 0;
  /** An upper bound on the size of every encoded KeyValue in the history. */
  largestBytes = 0;
  /** What the driver has provided for the entry that is being examined or applied. */
  input: EntryInput = NO_INPUT;
  /** Whether its response is used. Otherwise, values that only the response needs are not read. */
  isAnswered = true;
  /** The number of its changes, if they have no events. */
  omittedEvents = 0;

  constructor(links: LeaseLinks) {
    this.#links = links;
    this.#write = new Write(this);
  }

  beginEntry(input: EntryInput, commandId: bigint): void {
    this.input = input;
    this.isAnswered = input.isAwaited?.(commandId) ?? true;
  }

  endEntry(): void {
    this.input = NO_INPUT;
    this.isAnswered = true;
    this.omittedEvents = 0;
  }

  /** Reports whether a revision with this many changes has events. */
  hasEvents(changes: number): boolean {
    return changes <= (this.input.maxEvents ?? Number.POSITIVE_INFINITY);
  }

  /** Starts a write. It must `end` before the next one starts. */
  write(rows: RowSink): Write {
    this.#write.begin(rows);
    return this.#write;
  }

  /** The revision that a read sees. Inside a write that has made changes, it is that write's revision. */
  get readRevision(): number {
    return this.#write.changed ? this.revision + 1 : this.revision;
  }

  /** Returns the newest encoded KeyValue of a live key as a view that stays valid, or undefined if it must be loaded. */
  value(id: KeyId): Uint8Array | undefined {
    if (this.slabs.isCached(id)) return this.slabs.view(id);
    const { records } = this.keys;
    return this.input.loaded.get(records.modRevision(id), records.modSub(id));
  }

  /** Like `value`, for one that is known to be cached or loaded. */
  view(id: KeyId): Uint8Array {
    const value = this.value(id);
    assert(value !== undefined, 'the values that needs() names are given to apply()');
    return value;
  }

  /** Returns the row of a live key's newest value. */
  locate(id: KeyId): RevisionPair {
    const { records } = this.keys;
    return { main: records.modRevision(id), sub: records.modSub(id), sizeBytes: records.length(id) };
  }

  /** Caches a row from the backend if it is still the newest of its key. Only with `displaces` may it evict others. */
  cache({ main, sub }: RevisionPair, value: Uint8Array, { displaces }: { readonly displaces: boolean }): void {
    const { keys, slabs } = this;
    if (slabs.uncachedBytes === 0 || (displaces ? 0 : slabs.usedBytes) + value.length > slabs.limitBytes) return;
    const fields = parseKeyValue(value);
    const id = fields === undefined ? NO_KEY : keys.find(byteStringAt(value, fields.keyStart, fields.keyEnd));
    if (id === NO_KEY || !keys.records.isAt(id, main, sub) || slabs.isCached(id)) return;
    slabs.load(id, value);
    slabs.evict();
  }

  /** Asserts the invariants of all keys, values and changes in O(n log n). Used by tests and the simulator. */
  check(): void {
    assert(!this.#write.changed, 'a store is checked between writes');
    assert(this.compactRevision <= this.revision, 'the compact revision must not exceed the current revision');
    this.slabs.check();
    checkKeys(this.keys, this.slabs, this.changes, this);
  }

  /** Releases a live key's value and moves its newest revision to the list of older ones. */
  supersede(id: KeyId): void {
    const { records, lists } = this.keys;
    this.slabs.release(id);
    records.setOlder(id, lists.appended(records.older(id), records.modRevision(id), records.modSub(id), false));
  }

  /** Registers a key whose record already has `lease`. Used only during a restore. */
  attach(lease: bigint, id: KeyId): void {
    this.#links.attach(lease, this.keys.records.name(id));
  }

  /** Attaches a key to `lease` (0n: none), detaching it from its previous lease. */
  link(name: string, id: KeyId, lease: bigint): void {
    const { records } = this.keys;
    if (lease === 0n && !records.hasLease(id)) return;
    const before = records.lease(id);
    if (before === lease) return;
    if (before !== 0n) this.#links.detach(before, name);
    if (lease !== 0n) this.#links.attach(lease, name);
    records.setLease(id, lease);
  }
}

/** Shared; they must stay empty. */
const NO_CHANGES: Change[] = [];
const NO_ROWS: RowSink = [];

/** A revision being written. Its changes are numbered by `sub` and are immediately visible to reads. */
export class Write {
  readonly #store: Store;
  #open = false;
  #main = 0;
  #sub = 0;
  #copiedBytes = 0;
  #hasEvents = true;
  #rows: RowSink = NO_ROWS;
  #changes: Change[] = NO_CHANGES;
  /** Values before this write, by key. Built only when a key changes for the second time. */
  #before: Map<string, Uint8Array | undefined> | undefined;

  /** Only Store creates writes. */
  constructor(store: Store) {
    this.#store = store;
  }

  begin(rows: RowSink): void {
    assert(!this.#open, 'one write at a time');
    this.#open = true;
    this.#main = this.#store.revision + 1;
    this.#sub = 0;
    this.#copiedBytes = 0;
    this.#hasEvents = true;
    this.#rows = rows;
    this.#before = undefined;
  }

  get changed(): boolean {
    return this.#sub > 0;
  }

  /** The revision of this write's changes. */
  get main(): number {
    return this.#main;
  }

  /** Puts a key. `value` is copied. */
  put(key: string, value: Uint8Array, lease: bigint): void {
    const store = this.#store;
    const { keys, changes } = store;
    const { records } = keys;
    const main = this.#main;
    const sub = this.#sub;
    let id = keys.find(key);
    let prevKv: Uint8Array | undefined;
    let createRevision = main;
    let version = 1;
    const again = id !== NO_KEY && this.#isChanged(id);
    const exists = id !== NO_KEY && records.exists(id);
    if (exists) {
      prevKv = this.#previous(id, key);
      store.supersede(id);
      createRevision = records.createRevision(id);
      version = records.version(id) + 1;
    } else if (id === NO_KEY) id = keys.create(key);
    else keys.recreate(key, id);
    records.setNewest(id, createRevision, main, sub, version);
    store.link(key, id, lease);
    const kv = this.#encode(id, key, createRevision, version, value, lease);
    changes.append(main, sub, exists ? 'update' : 'create', id);
    this.#push(encodeRevisionKey(main, sub, false), kv);
    if (this.#hasEvents) this.#record(key, EventType.PUT, kv, prevKv, again);
    this.#sub++;
  }

  /** Announces `count` deletions. If their events would not fit into memory, the whole write has none. */
  willDelete(count: number): void {
    if (this.#store.hasEvents(this.#sub + count)) return;
    this.#hasEvents = false;
    this.#changes = NO_CHANGES;
  }

  /** Deletes live keys that follow each other in key order. */
  delete(ids: readonly KeyId[]): void {
    const { keys, slabs } = this.#store;
    const names = ids.map((id) => keys.records.name(id));
    slabs.releasing(ids.length, () => {
      for (let i = 0; i < ids.length; i++) this.#addTombstone(names[i] as string, ids[i] as KeyId);
    });
    keys.markAllDeleted(names, ids);
  }

  #addTombstone(key: string, id: KeyId): void {
    const store = this.#store;
    const { keys, changes } = store;
    const { records, lists } = keys;
    const main = this.#main;
    const sub = this.#sub;
    const prevKv = this.#previous(id, key);
    const again = this.#isChanged(id);
    store.link(key, id, 0n);
    store.supersede(id);
    records.setOlder(id, lists.appended(records.older(id), main, sub, true));
    changes.append(main, sub, 'delete', id);
    if (this.#hasEvents) {
      this.#push(encodeRevisionKey(main, sub, true), encodeTombstone(key, 0));
      this.#record(key, EventType.DELETE, encodeTombstone(key, main), prevKv, again);
    } else this.#rows.push(new TombstoneRow(key, main, sub));
    this.#sub++;
  }

  /** Finishes the write and returns its changes. Without changes, the revision does not advance. */
  end(): readonly Change[] {
    assert(this.#open, 'a write that ends has begun');
    if (this.changed) this.#store.revision = this.#main;
    if (!this.#hasEvents) this.#store.omittedEvents = this.#sub;
    this.#open = false;
    this.#sub = 0;
    const changes = this.#changes;
    // A large deletion must not stay in memory until the next write.
    this.#changes = NO_CHANGES;
    this.#rows = NO_ROWS;
    // Not earlier, because a later operation of the write may read what was cached at its start.
    this.#store.slabs.evict();
    return changes;
  }

  /** Returns the value of a live key for the event that replaces it. It is empty if it is not at hand, or not wanted. */
  #previous(id: KeyId, key: string): Uint8Array {
    const store = this.#store;
    if (!this.#hasEvents) return EMPTY_BYTES;
    if (store.slabs.uncachedBytes === 0) return store.slabs.view(id);
    const value = store.input.wantsPrevious?.(key) === true ? store.value(id) : undefined;
    if (value === undefined) return EMPTY_BYTES;
    this.#copiedBytes += value.length;
    const isOwn = 2 * value.length > value.buffer.byteLength;
    return isOwn || this.#copiedBytes > MVCC_LIMITS.maxCopiedBytes ? value : new Uint8Array(value);
  }

  #push(key: Uint8Array, value: Uint8Array): void {
    this.#rows.push({ op: 'put', space: 'revision', key, value });
  }

  /** Reports whether this write has already changed the key. */
  #isChanged(id: KeyId): boolean {
    if (this.#sub === 0) return false;
    const { records, lists } = this.#store.keys;
    if (records.exists(id)) return records.modRevision(id) === this.#main;
    const older = records.older(id);
    return lists.main(older, lists.length(older) - 1) === this.#main;
  }

  #encode(
    id: KeyId,
    key: string,
    createRevision: number,
    version: number,
    value: Uint8Array,
    lease: bigint,
  ): Uint8Array {
    const { keys, slabs } = this.#store;
    const size = keyValueSize(key, createRevision, this.#main, version, value, lease);
    this.#store.largestBytes = Math.max(this.#store.largestBytes, size);
    const target = slabs.place(id, size);
    const start = keys.records.offset(id);
    const end = writeKeyValue(target, start, key, createRevision, this.#main, version, value, lease);
    assert(end === start + size, 'an encoded key value has the size that was computed');
    return target.subarray(start, end);
  }

  /** Records an event. If this write already changed the key (`again`), `prevKv` is the value before the write. */
  #record(key: string, type: number, kv: Uint8Array, prevKv: Uint8Array | undefined, again: boolean): void {
    const before = again ? this.#beforeWrite(key) : prevKv;
    const change = { key, event: { type, kv, prevKv: before } };
    if (this.#sub === 0)
      this.#changes = [change]; // most writes change one key, and a first push would allocate 17 slots
    else this.#changes.push(change);
    this.#before?.set(key, before);
  }

  #beforeWrite(key: string): Uint8Array | undefined {
    if (this.#before === undefined) {
      this.#before = new Map();
      for (const change of this.#changes) this.#before.set(change.key, change.event.prevKv);
    }
    return this.#before.get(key);
  }
}
