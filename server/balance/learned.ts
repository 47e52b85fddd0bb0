import { BALANCE_LIMITS } from './limits.ts';

/**
 * The servers that the EndpointSlice has listed recently. A master leaves the slice whenever its API server restarts,
 * and no other may be left to report its return.
 */
export class LearnedServers {
  /** When each server was last listed, the most recent first. */
  #listed: readonly { readonly url: string; readonly atMs: number }[] = [];

  /** Records the servers that the slice lists now, and returns all that are worth checking. */
  update(urls: readonly string[], nowMs: number): readonly string[] {
    const absent = this.#listed.filter(
      ({ url, atMs }) => !urls.includes(url) && nowMs - atMs < BALANCE_LIMITS.forgetMs,
    );
    this.#listed = [...urls.map((url) => ({ url, atMs: nowMs })), ...absent].slice(0, BALANCE_LIMITS.maxServers);
    return this.#listed.map(({ url }) => url);
  }
}
