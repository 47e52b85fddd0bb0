import { StoreError } from '../../../base/store-error.ts';
import type { CallOptions, KvClient, WatchStream } from '../../../etcd-client/kv-client.ts';
import {
  type Compare,
  CompareResult,
  EMPTY_STATUS_RESPONSE,
  type Event,
  encodeKeyValue,
  type KeyValue,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type ResponseOp,
  SortTarget,
  type StatusResponse,
  type TxnRequest,
  type TxnResponse,
  type WatchCreateRequest,
  type WatchResponse,
} from '../../../proto/gen/etcd.ts';

interface Change {
  readonly revision: number;
  readonly key: string;
  readonly before: KeyValue | undefined;
  readonly after: KeyValue | undefined;
}

/**
 * A store in memory with the parts of etcd's semantics that an API server uses: transactions, revisions,
 * history, compaction.
 */
export class MemoryKv implements KvClient {
  #revision = 1;
  #compacted = 0;
  #lease = 0n;
  readonly #revoked = new Set<bigint>();
  readonly #live = new Map<string, KeyValue>();
  readonly #history: Change[] = [];
  readonly #streams = new Set<MemoryWatch>();
  /** While true every call fails. */
  down = false;
  /** The etcd version that it reports. */
  version = '3.6.0';
  /** Delay before events are delivered. Progress is reported immediately, as old versions of etcd may do. */
  eventDelayMs = 0;
  /** Number of Range calls so far. */
  ranges = 0;

  get revision(): number {
    return this.#revision;
  }

  async range(request: RangeRequest): Promise<RangeResponse> {
    this.#check();
    this.ranges++;
    return this.#rangeNow(request);
  }

  rangeStream(): never {
    throw new StoreError('UNIMPLEMENTED', 'unknown method RangeStream');
  }

  async txn({ compare, success, failure }: TxnRequest): Promise<TxnResponse> {
    this.#check();
    const holds = compare.every((one) => this.#holds(one));
    // All writes of a transaction have one revision.
    const revision = this.#revision + 1;
    const responses: ResponseOp[] = [];
    for (const { request } of holds ? success : failure) {
      if (request?.case === 'requestPut') {
        const { key, value, lease } = request.requestPut;
        if (this.#revoked.has(lease)) throw new StoreError('LEASE_NOT_FOUND');
        this.put1(key, value, lease, revision);
        responses.push({ response: { case: 'responsePut', responsePut: { header: undefined, prevKv: undefined } } });
      } else if (request?.case === 'requestDeleteRange') {
        this.delete1(request.requestDeleteRange.key, revision);
        const responseDeleteRange = { header: undefined, deleted: 1, prevKvs: [] };
        responses.push({ response: { case: 'responseDeleteRange', responseDeleteRange } });
      } else if (request?.case === 'requestRange') {
        responses.push({ response: { case: 'responseRange', responseRange: this.#rangeNow(request.requestRange) } });
      }
    }
    return { header: this.#header(), succeeded: holds, responses };
  }

  #holds({ key, rangeEnd, result, targetUnion: operand }: Compare): boolean {
    const found = this.#live.get(key);
    if (operand?.case === 'version') return (found?.version ?? 0) === operand.version;
    if (operand?.case === 'value') return found !== undefined && Buffer.compare(found.value, operand.value) === 0;
    const wanted = operand?.case === 'modRevision' ? operand.modRevision : 0;
    const keys = rangeEnd ? [...this.#live.keys()].filter((one) => inRange(one, key, rangeEnd)) : [];
    return (keys.length > 0 ? keys : [key])
      .map((one) => this.#live.get(one)?.modRevision ?? 0)
      .every((revision) => (result === CompareResult.LESS ? revision < wanted : revision === wanted));
  }

  /** Writes one key synchronously. */
  put1(key: string, value: Uint8Array, lease = 0n, revision = this.#revision + 1): number {
    const before = this.#live.get(key);
    this.#revision = revision;
    const after: KeyValue = {
      key,
      value: Uint8Array.from(value),
      lease,
      modRevision: revision,
      createRevision: before?.createRevision ?? revision,
      version: (before?.version ?? 0) + 1,
    };
    this.#live.set(key, after);
    this.#record({ revision, key, before, after });
    return revision;
  }

  delete1(key: string, revision = this.#revision + 1): void {
    const before = this.#live.get(key);
    if (before === undefined) return;
    this.#live.delete(key);
    this.#revision = revision;
    this.#record({ revision, key, before, after: undefined });
  }

  value(key: string): string | undefined {
    const kv = this.#live.get(key);
    return kv === undefined ? undefined : Buffer.from(kv.value).toString('utf8');
  }

  async compact({ revision }: { readonly revision: number }): Promise<{ header: ReturnType<MemoryKv['header']> }> {
    this.#compacted = revision;
    return { header: this.header() };
  }

  /** Goes back to an earlier revision, as a restore without a revision bump does. Watches break. */
  restore(revision: number): void {
    const state = this.#stateAt(revision);
    this.#live.clear();
    for (const [key, value] of state) this.#live.set(key, value);
    this.#history.length = this.#history.findLastIndex((change) => change.revision <= revision) + 1;
    this.#revision = revision;
    this.breakWatches(new StoreError('TIMEOUT_CONNECTION_LOST'));
  }

  leaseOf(key: string): bigint {
    return this.#live.get(key)?.lease ?? 0n;
  }

  /** Ends all watches; with an error, as when a member fails. */
  breakWatches(error?: StoreError): void {
    for (const stream of [...this.#streams]) stream.close(error);
  }

  /** Stops delivery to the current watches but keeps them connected, as a paused member does. */
  stallWatches(): void {
    for (const stream of this.#streams) stream.stall();
  }

  watch(): WatchStream {
    const stream = new MemoryWatch(this, () => this.#streams.delete(stream));
    if (this.down) stream.close();
    else this.#streams.add(stream);
    return stream;
  }

  /** Returns the changes under a prefix from a revision onward, or undefined if they are compacted. */
  changes(request: WatchCreateRequest): readonly Change[] | undefined {
    if (request.startRevision > 0 && request.startRevision <= this.#compacted) return undefined;
    return this.#history.filter(
      (c) => c.revision >= request.startRevision && inRange(c.key, request.key, request.rangeEnd),
    );
  }

  get compacted(): number {
    return this.#compacted;
  }

  async leaseGrant(request: { readonly TTL: number }) {
    this.#check();
    return { header: this.header(), ID: ++this.#lease, TTL: request.TTL, error: '' };
  }

  /** Number of lease renewals. Leases never expire here. */
  renewals = 0;

  async leaseKeepAlive(id: bigint, _options?: CallOptions) {
    this.#check();
    this.renewals++;
    return { header: this.header(), ID: id, TTL: this.#revoked.has(id) ? 0 : 60 };
  }

  async put({ key, value, lease }: Pick<PutRequest, 'key' | 'value' | 'lease'>): Promise<PutResponse> {
    this.#check();
    this.put1(key, value, lease);
    return { header: this.header(), prevKv: undefined };
  }
  deleteRange = unimplemented;
  async leaseRevoke({ ID }: { readonly ID: bigint }) {
    this.#check();
    this.#revoked.add(ID);
    for (const [key, { lease }] of [...this.#live]) if (lease === ID) this.delete1(key);
    return { header: this.header() };
  }
  leaseTimeToLive = unimplemented;
  leaseLeases = unimplemented;
  memberList = unimplemented;
  async status(_options?: CallOptions): Promise<StatusResponse> {
    this.#check();
    return { ...EMPTY_STATUS_RESPONSE, header: this.header(), version: this.version };
  }
  memberAdd = unimplemented;
  memberRemove = unimplemented;
  memberUpdate = unimplemented;
  memberPromote = unimplemented;
  moveLeader = unimplemented;
  alarm = unimplemented;
  defragment = unimplemented;
  downgrade = unimplemented;
  hashKv = unimplemented;
  hash = unimplemented;
  snapshot(): never {
    throw new StoreError('UNIMPLEMENTED');
  }

  async close(): Promise<void> {
    this.breakWatches();
  }

  header() {
    return { clusterId: 1n, memberId: 1n, revision: this.#revision, raftTerm: 1 };
  }

  #header() {
    return this.header();
  }

  #check(): void {
    if (this.down) throw new StoreError('TIMEOUT', 'etcdserver: request timed out');
  }

  #record(change: Change): void {
    this.#history.push(change);
    for (const stream of this.#streams) stream.notify(change);
  }

  #rangeNow(request: RangeRequest): RangeResponse {
    if (request.revision > this.#revision) throw new StoreError('FUTURE_REVISION');
    if (request.revision > 0 && request.revision < this.#compacted) throw new StoreError('COMPACTED');
    const state = request.revision > 0 ? this.#stateAt(request.revision) : this.#live;
    const found = [...state.values()]
      .filter(({ key }) => inRange(key, request.key, request.rangeEnd))
      .sort((a, b) => (request.sortTarget === SortTarget.MOD ? b.modRevision - a.modRevision : a.key < b.key ? -1 : 1));
    const page = request.limit > 0 ? found.slice(0, request.limit) : found;
    return {
      header: this.header(),
      kvs: request.countOnly ? [] : page.map(encodeKeyValue),
      more: page.length < found.length,
      count: found.length,
    };
  }

  #stateAt(revision: number): Map<string, KeyValue> {
    const state = new Map<string, KeyValue>();
    for (const change of this.#history) {
      if (change.revision > revision) break;
      if (change.after === undefined) state.delete(change.key);
      else state.set(change.key, change.after);
    }
    return state;
  }
}

const unimplemented = async (): Promise<never> => {
  throw new StoreError('UNIMPLEMENTED');
};

function inRange(key: string, from: string, end: string): boolean {
  if (end === '') return key === from;
  return key >= from && (end === '\0' || key < end);
}

class MemoryWatch implements WatchStream {
  readonly #kv: MemoryKv;
  readonly #onClose: () => void;
  readonly #requests = new Map<string, WatchCreateRequest>();
  #ready: WatchResponse[] = [];
  #wake: (() => void) | undefined;
  #ended = false;
  /** A watch that has events to deliver ignores progress requests. */
  #delayed = 0;
  #error: StoreError | undefined;
  #isStalled = false;

  constructor(kv: MemoryKv, onClose: () => void) {
    this.#kv = kv;
    this.#onClose = onClose;
  }

  create(request: WatchCreateRequest): void {
    this.#requests.set(request.key, request);
    this.#push({ created: true });
    const missed = this.#kv.changes(request);
    if (missed === undefined) this.#push({ canceled: true, compactRevision: this.#kv.compacted });
    else if (request.startRevision > 0) for (const change of missed) this.notify(change);
  }

  notify(change: Change): void {
    const request = [...this.#requests.values()].find(({ key, rangeEnd }) => inRange(change.key, key, rangeEnd));
    if (request === undefined) return;
    const prevKv = request.prevKv && change.before !== undefined ? encodeKeyValue(change.before) : undefined;
    const gone = {
      key: change.key,
      value: new Uint8Array(0),
      lease: 0n,
      createRevision: 0,
      version: 0,
      modRevision: change.revision,
    };
    const event: Event = { type: change.after === undefined ? 1 : 0, kv: encodeKeyValue(change.after ?? gone), prevKv };
    if (this.#kv.eventDelayMs === 0) return void this.#push({ events: [event] });
    this.#delayed++;
    setTimeout(() => {
      this.#delayed--;
      this.#push({ events: [event] });
    }, this.#kv.eventDelayMs);
  }

  cancel(): void {
    this.#push({ canceled: true });
  }

  requestProgress(): void {
    if (this.#delayed === 0) this.#push({ watchId: -1 });
  }

  async next(): Promise<readonly WatchResponse[] | undefined> {
    if (this.#ready.length === 0 && !this.#ended) await new Promise<void>((resolve) => (this.#wake = resolve));
    if (this.#ready.length === 0 && this.#error !== undefined) throw this.#error;
    if (this.#ready.length === 0) return undefined;
    const ready = this.#ready;
    this.#ready = [];
    return ready;
  }

  close(error?: StoreError): void {
    this.#ended = true;
    this.#error = error;
    this.#onClose();
    this.#wake?.();
  }

  stall(): void {
    this.#isStalled = true;
  }

  #push(response: Partial<WatchResponse>): void {
    if (this.#isStalled) return;
    this.#ready.push({
      header: this.#kv.header(),
      watchId: 0,
      created: false,
      canceled: false,
      compactRevision: 0,
      cancelReason: '',
      fragment: false,
      events: [],
      ...response,
    });
    this.#wake?.();
    this.#wake = undefined;
  }
}
