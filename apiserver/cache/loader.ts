import type { CallOptions } from '../../etcd-client/kv-client.ts';
import { decodeKeyValue, type KeyValue, type RangeRequest } from '../../proto/gen/etcd.ts';
import { expired, type GroupResource, internalError } from '../errors.ts';
import { eachWithConversions } from '../scheme/remote-conversion.ts';
import { TransformError } from '../store/encryption/transformer.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { rangeOf, valueBuffer } from '../store/object-store.ts';
import { storeFailure, WATCH_EXPIRED } from '../store/store-failure.ts';
import { UnreadableValue, unreadableObject } from '../store/unreadable.ts';
import { Entry } from './entry.ts';
import { keyOfPlace, type StoreSource } from './store-source.ts';
import type { LoadOptions, Summary, SummarySource } from './summary.ts';

/** The cache that the summaries belong to. */
export interface LoadTarget {
  readonly fieldIds: readonly string[];
  /** Returns the object if it is in memory again. */
  find(summary: Summary): Entry | undefined;
  /** Called with each object that was read. */
  offer(summary: Summary, entry: Entry, options: LoadOptions): void;
  /** Waits until the cache has all committed changes, and returns its revision. Errors: ApiError. */
  catchUp(): Promise<number>;
}

/** One read, shared by all who wait for it. The first to get a time slice decodes it. */
interface Read {
  readonly summary: Summary;
  readonly value: KeyValue;
  entry?: Entry;
}

const CALL = { timeoutMs: STORE_LIMITS.callTimeoutMs, attemptTimeoutMs: STORE_LIMITS.attemptTimeoutMs };

/** Reads the exact states that summaries stand for. A value counts only if the summary's revision wrote it. */
export class Loader implements SummarySource {
  readonly #source: StoreSource;
  readonly #resource: GroupResource;
  readonly #target: LoadTarget | undefined;
  readonly #reading = new Map<Summary, Promise<Read>>();

  constructor(source: StoreSource, resource: GroupResource, target?: LoadTarget) {
    this.#source = source;
    this.#resource = resource;
    this.#target = target;
  }

  get fieldIds(): readonly string[] {
    return this.#target?.fieldIds ?? [];
  }

  async load(summaries: readonly Summary[], options: LoadOptions): Promise<readonly Entry[]> {
    if (!options.isScan) for (const summary of summaries) summary.requests++;
    const reads = await Promise.all(
      summaries.map((summary) => this.#target?.find(summary) ?? this.#share(summary, options)),
    );
    const entryOf = (read: Entry | Read): Entry =>
      read instanceof Entry ? read : (read.entry ??= this.#decode(read, options));
    return eachWithConversions(reads, entryOf, options.pacer);
  }

  #share(summary: Summary, { isScan }: LoadOptions): Promise<Read> {
    let reading = this.#reading.get(summary);
    if (reading === undefined) {
      reading = this.#read(summary, { ...CALL, isPage: isScan }).finally(() => this.#reading.delete(summary));
      this.#reading.set(summary, reading);
    }
    return reading;
  }

  /**
   * The store may have compacted the cache's revision, so a current value is read without one, and without a quorum. If
   * that finds another value, the member lags, or the cache is about to learn when the value was replaced.
   */
  async #read(summary: Summary, call: CallOptions): Promise<Read> {
    let current = 0;
    if (summary.lastRevision === undefined) {
      const value = await this.#get(summary, { serializable: true }, call);
      if (value !== undefined) return { summary, value };
      current = (await this.#target?.catchUp()) ?? 0;
    }
    const value = await this.#get(summary, { revision: summary.lastRevision ?? current }, call);
    if (value === undefined) throw expired(WATCH_EXPIRED);
    return { summary, value };
  }

  async #get(summary: Summary, how: Partial<RangeRequest>, call: CallOptions): Promise<KeyValue | undefined> {
    try {
      const { kvs } = await this.#source.kv.range(rangeOf({ ...how, key: keyOfPlace(this.#source, summary) }), call);
      const value = kvs[0] && decodeKeyValue(kvs[0]);
      return value?.modRevision === summary.storedRevision ? value : undefined;
    } catch (error) {
      throw storeFailure(error, { verb: 'get', resource: this.#resource, write: false });
    }
  }

  #decode({ summary, value }: Read, options: LoadOptions): Entry {
    const { resourceVersion } = summary;
    try {
      const entry = new Entry(
        summary,
        resourceVersion,
        this.#source.toServed(valueBuffer(value), resourceVersion, value.key),
      );
      this.#target?.offer(summary, entry, options);
      return entry;
    } catch (error) {
      if (error instanceof UnreadableValue) throw unreadableObject({ key: value.key, reason: error.message });
      throw error instanceof TransformError ? internalError(error.message) : error;
    }
  }
}
