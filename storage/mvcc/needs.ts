import { KeyRanges } from '../../base/key-ranges.ts';
import type { DeleteRangeRequest, PutRequest, RangeRequest, TxnRequest } from '../../proto/gen/etcd.ts';
import { type KeyId, NO_KEY } from './key-records.ts';
import type { Need } from './loaded-values.ts';
import { countAt, endOf, keysReadAfter, liveKeys } from './range.ts';
import type { Store } from './store.ts';
import { checkTxn, choosePath, isDecided, type LeaseView, type TxnPath } from './txn.ts';

/** Collects the values that the operations of one write read, and that are neither cached nor loaded. */
export class Needs {
  readonly list: Need[] = [];
  readonly #store: Store;
  /** The keys that earlier operations of a transaction change, and an upper bound on their number. */
  readonly #changed = new KeyRanges();
  #changedKeys = 0;

  constructor(store: Store) {
    this.#store = store;
  }

  put({ key, prevKv, ignoreValue }: PutRequest): void {
    if (!(prevKv && this.#store.isAnswered) && !ignoreValue) this.change(key);
    else this.#require(this.#store.keys.findLive(key));
  }

  deleteRange({ key, rangeEnd, prevKv }: DeleteRangeRequest): void {
    const store = this.#store;
    const isRequired = prevKv && store.isAnswered;
    if (!isRequired && store.input.wantsPrevious === undefined) return;
    if (!isRequired && rangeEnd !== '' && !store.hasEvents(countAt(store, key, rangeEnd, undefined))) return;
    for (const id of liveKeys(store, key, rangeEnd, 0)) {
      if (isRequired) this.#require(id);
      else if (!store.slabs.isCached(id)) this.change(store.keys.records.name(id));
    }
  }

  /** Adds the previous value of a key that changes, if a watcher wants it. */
  change(key: string): void {
    const store = this.#store;
    const id = store.input.wantsPrevious?.(key) === true ? store.keys.findLive(key) : NO_KEY;
    if (id === NO_KEY || store.value(id) !== undefined) return;
    const { main, sub, sizeBytes = 0 } = store.locate(id);
    this.list.push({ main, sub, sizeBytes, isOptional: true });
  }

  /** Adds the needs of the compares or, once those are decided, of the operations that they choose. */
  txn(request: TxnRequest, leases: LeaseView): void {
    const path = choosePath(this.#store, request);
    if (!isDecided(path)) this.#compares(path);
    else if (checkTxn(this.#store, leases, path) === undefined) this.#operations(path);
  }

  #compares({ undecided = [], nested }: TxnPath): void {
    for (const revision of undecided) this.list.push(revision);
    for (const path of nested.values()) this.#compares(path);
  }

  #operations({ ops, nested, reads }: TxnPath): void {
    for (const [i, { request: op }] of ops.entries()) {
      const read = reads.get(i);
      const path = nested.get(i);
      if (path !== undefined) this.#operations(path);
      else if (read?.type === 'fetch') for (const revision of read.revisions) this.list.push(revision);
      else if (op?.case === 'requestRange' && read === undefined && this.#store.isAnswered)
        this.#range(op.requestRange);
      else if (op?.case === 'requestPut') {
        this.put(op.requestPut);
        this.#noteChanged(op.requestPut.key, '');
      } else if (op?.case === 'requestDeleteRange') {
        this.deleteRange(op.requestDeleteRange);
        this.#noteChanged(op.requestDeleteRange.key, op.requestDeleteRange.rangeEnd);
      }
    }
  }

  #range(request: RangeRequest): void {
    const { records } = this.#store.keys;
    const changedKeys = this.#changedKeys;
    const isChanged = (id: KeyId): boolean => changedKeys > 0 && this.#changed.has(records.name(id));
    for (const id of keysReadAfter(this.#store, request, { changedKeys, isChanged })) this.#require(id);
  }

  #noteChanged(key: string, rangeEnd: string): void {
    this.#changed.add(key, endOf(key, rangeEnd));
    this.#changedKeys += rangeEnd === '' ? 1 : countAt(this.#store, key, rangeEnd, undefined);
  }

  #require(id: KeyId): void {
    if (id !== NO_KEY && this.#store.value(id) === undefined) this.list.push(this.#store.locate(id));
  }
}
