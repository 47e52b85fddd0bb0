import { dataBytes, ownData, ownText, type Plain } from './own-text.ts';

/** The memory of an entry without its key and value. */
const ENTRY_BYTES = 112;

interface Entry<V> {
  readonly key: string;
  readonly value: V;
  readonly sizeBytes: number;
  older: Entry<V> | undefined;
  newer: Entry<V> | undefined;
}

export interface BoundedMapOptions {
  /** A larger entry is not stored. Default: an eighth of the map, so that a few large entries cannot displace the rest. */
  readonly maxEntryBytes?: number;
  /** Only for a setting that promises a number of entries. */
  readonly maxEntries?: number;
}

/**
 * The container for everything that outlives a request and is keyed or filled by a client's text. It is bounded in
 * bytes, evicts the least recently used entries, and keeps copies of its keys, so it retains nothing that it does not
 * count. A value enters as a copy (`set`), is computed from the copy of its key (`derive`), or has no text (`adopt`).
 */
export class BoundedMap<V> {
  readonly #entries = new Map<string, Entry<V>>();
  readonly #maxBytes: number;
  readonly #maxEntryBytes: number;
  readonly #maxEntries: number;
  #sizeBytes = 0;
  #oldest: Entry<V> | undefined;
  #newest: Entry<V> | undefined;

  constructor(maxBytes: number, options: BoundedMapOptions = {}) {
    this.#maxBytes = maxBytes;
    this.#maxEntryBytes = options.maxEntryBytes ?? maxBytes / 8;
    this.#maxEntries = options.maxEntries ?? Number.POSITIVE_INFINITY;
  }

  get(key: string): V | undefined {
    const entry = this.#entries.get(key);
    if (entry !== undefined && entry !== this.#newest) {
      this.#unlink(entry);
      this.#append(entry);
    }
    return entry?.value;
  }

  /** Stores a deep copy of plain data. */
  set(key: string, value: V & Plain<V>): void {
    const valueBytes = dataBytes(value);
    if (this.#fits(key, valueBytes)) this.adopt(key, ownData<V>(value), valueBytes);
    else this.delete(key);
  }

  /**
   * Returns the value of `key`, and computes it if it is missing. `compute` must read text only from its argument, which
   * is the map's copy of the key. `bytesOf` estimates the memory of the result.
   */
  derive(key: string, compute: (ownKey: string) => V, bytesOf: (value: V, key: string) => number = dataBytes): V {
    const known = this.get(key);
    if (known !== undefined) return known;
    const ownKey = ownText(key);
    const value = compute(ownKey);
    if (value !== undefined) this.#store(ownKey, value, bytesOf(value, ownKey));
    return value;
  }

  /**
   * Stores the value itself. It must not refer to a string that was cut from another, and `valueBytes` must include all
   * that it keeps alive, such as the parent of a Buffer.
   */
  adopt(key: string, value: V, valueBytes: number): void {
    this.#store(this.#entries.get(key)?.key ?? ownText(key), value, valueBytes);
  }

  delete(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#unlink(entry);
    this.#sizeBytes -= entry.sizeBytes;
  }

  clear(): void {
    this.#entries.clear();
    this.#oldest = this.#newest = undefined;
    this.#sizeBytes = 0;
  }

  #fits(key: string, valueBytes: number): boolean {
    return entryBytes(key, valueBytes) <= this.#maxEntryBytes;
  }

  #store(key: string, value: V, valueBytes: number): void {
    this.delete(key);
    if (!this.#fits(key, valueBytes)) return;
    const entry = { key, value, sizeBytes: entryBytes(key, valueBytes), older: undefined, newer: undefined };
    this.#entries.set(key, entry);
    this.#append(entry);
    this.#sizeBytes += entry.sizeBytes;
    while (this.#oldest !== undefined && (this.#sizeBytes > this.#maxBytes || this.#entries.size > this.#maxEntries))
      this.delete(this.#oldest.key);
  }

  #append(entry: Entry<V>): void {
    entry.older = this.#newest;
    entry.newer = undefined;
    if (this.#newest === undefined) this.#oldest = entry;
    else this.#newest.newer = entry;
    this.#newest = entry;
  }

  #unlink({ older, newer }: Entry<V>): void {
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
  }
}

const entryBytes = (key: string, valueBytes: number): number => ENTRY_BYTES + dataBytes(key) + valueBytes;
