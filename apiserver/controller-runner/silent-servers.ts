/**
 * The other API servers whose machines are reported as silent, by `host:port`. A report only shortens the wait for a
 * lease, so a wrong or missing one costs time and never safety.
 */
export class SilentServers {
  #addresses: readonly string[] = [];
  readonly #listeners = new Set<() => void>();

  get addresses(): readonly string[] {
    return this.#addresses;
  }

  /** Replaces the report. */
  report(addresses: readonly string[]): void {
    this.#addresses = addresses;
    if (addresses.length > 0) for (const listener of [...this.#listeners]) listener();
  }

  /** Calls `listener` after each report that names a server, until the returned function is called. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}
