import type { KvClient, WatchStream } from '../../../etcd-client/kv-client.ts';
import { EMPTY_WATCH_CREATE_REQUEST } from '../../../proto/gen/etcd.ts';
import { fetchRecords, type Records, spanOf } from '../state/store.ts';

/**
 * The revisions of some records in the process's own member. They are read again only when a watch has reported a
 * change. While that watch is not established, every call reads them.
 */
export class RecordCache {
  readonly #kv: KvClient;
  readonly #onChange: () => void;
  readonly #keys = new Set<string>();
  #watch: { readonly stream: WatchStream; watchers: number; created: number } | undefined;
  /** Counts the reasons to read again. */
  #version = 0;
  #cached: { readonly records: Records; readonly version: number } | undefined;
  #isClosed = false;

  /** `onChange` is called after a record was written or deleted. */
  constructor(kv: KvClient, onChange: () => void) {
    this.#kv = kv;
    this.#onChange = onChange;
  }

  /** Adds a key, or a prefix that ends with a slash. */
  add(key: string): void {
    this.#keys.add(key);
  }

  /** Returns the records without their values. Errors: StoreError. */
  async read(): Promise<Records> {
    if (this.#keys.size === 0 || this.#isClosed) return new Map();
    const isWatched = this.#watchAll();
    const version = this.#version;
    if (isWatched && this.#cached?.version === version) return this.#cached.records;
    const wanted = [...this.#keys].map((key) => ({ key, keysOnly: true }));
    const records = await fetchRecords(this.#kv, wanted, { serializable: true });
    this.#cached = { records, version };
    return records;
  }

  close(): void {
    this.#isClosed = true;
    this.#watch?.stream.close();
  }

  /** Requests the missing watchers, and reports whether all exist. */
  #watchAll(): boolean {
    if (this.#watch === undefined) {
      this.#watch = { stream: this.#kv.watch(), watchers: 0, created: 0 };
      void this.#follow(this.#watch);
    }
    const watch = this.#watch;
    for (const key of [...this.#keys].slice(watch.watchers))
      watch.stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, ...spanOf(key) });
    watch.watchers = this.#keys.size;
    return watch.created === watch.watchers;
  }

  /** Ends with the stream or with any of its watchers. The next `read` opens another, and reports a lasting error. */
  async #follow(watch: { readonly stream: WatchStream; created: number }): Promise<void> {
    for (;;) {
      const responses = await watch.stream.next().catch(() => undefined);
      this.#version++;
      if (responses === undefined || responses.some(({ canceled }) => canceled)) break;
      watch.created += responses.filter(({ created }) => created).length;
      if (responses.some(({ events }) => events.length > 0)) this.#onChange();
    }
    watch.stream.close();
    this.#watch = undefined;
  }
}
