/** A map that evicts its oldest entries when their number or their total size exceeds a limit. */
export class BoundedMap<V> {
  readonly #entries = new Map<string, { readonly value: V; readonly size: number }>();
  readonly #maxEntries: number;
  readonly #maxSize: number;
  #size = 0;

  constructor(maxEntries: number, maxSize: number) {
    this.#maxEntries = maxEntries;
    this.#maxSize = maxSize;
  }

  get(key: string): V | undefined {
    return this.#entries.get(key)?.value;
  }

  /** Makes this entry the newest. Its size is `valueSize` plus the length of its key. */
  set(key: string, value: V, valueSize: number): void {
    const size = key.length + valueSize;
    this.delete(key);
    this.#entries.set(key, { value, size });
    this.#size += size;
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size <= this.#maxEntries && this.#size <= this.#maxSize) return;
      this.delete(oldest);
    }
  }

  delete(key: string): void {
    this.#size -= this.#entries.get(key)?.size ?? 0;
    this.#entries.delete(key);
  }
}
