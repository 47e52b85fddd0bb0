import { assert } from '../base/assert.ts';
import { Sessions } from '../net/http2/session-group.ts';
import { Channel, type ClientTls, targetOf } from './channel.ts';
import { CLIENT_LIMITS } from './limits.ts';

/** One server of the cluster and the channel to it. */
export interface Endpoint {
  readonly channel: Channel;
  /**
   * When a read last timed out on this endpoint; undefined once a call succeeds. A server can stall even though its
   * connection looks healthy.
   */
  suspectSinceMs: number | undefined;
}

/** Why an endpoint is picked. A `trial` can soon be retried elsewhere, so it may go to a suspect endpoint. */
export type Purpose = 'trial' | 'other';

/** The servers of one cluster, used round-robin. Connected ones are preferred. */
export class Endpoints {
  readonly #endpoints: readonly Endpoint[];
  #turn = 0;

  /** `urls`: `http://host:port`, `https://host:port` or `host:port` (TLS when `tls` is given). At least one. */
  constructor(urls: readonly string[], tls: ClientTls | undefined) {
    assert(urls.length > 0, 'a client needs an endpoint');
    const sessions = new Sessions();
    this.#endpoints = urls.map((url) => ({
      channel: new Channel(targetOf(url, tls), sessions),
      suspectSinceMs: undefined,
    }));
  }

  get count(): number {
    return this.#endpoints.length;
  }

  /** Returns the next endpoint, skipping unreachable and suspect ones as long as there are others. */
  pick(purpose: Purpose): Endpoint {
    const count = this.#endpoints.length;
    let best = this.#turn;
    let bestRank = Number.POSITIVE_INFINITY;
    for (let i = 0; i < count && bestRank > 0; i++) {
      const at = (this.#turn + i) % count;
      const rank = rankOf(this.#endpoints[at] as Endpoint, purpose);
      if (rank < bestRank) [best, bestRank] = [at, rank];
    }
    this.#turn = (best + 1) % count;
    return this.#endpoints[best] as Endpoint;
  }

  /** Returns the first endpoint if it is connected and not suspect. */
  first(): Endpoint | undefined {
    const [first] = this.#endpoints;
    return first !== undefined && rankOf(first, 'other') === 0 ? first : undefined;
  }

  close(): void {
    for (const { channel } of this.#endpoints) channel.close();
  }
}

/** Ranks an endpoint. Lower is better, and 0 is best. */
function rankOf({ channel, suspectSinceMs }: Endpoint, purpose: Purpose): number {
  channel.connect();
  if (channel.state === 'failed') return 3;
  if (channel.state !== 'ready') return 1;
  if (suspectSinceMs === undefined) return 0;
  return purpose === 'trial' && performance.now() - suspectSinceMs >= CLIENT_LIMITS.suspicionMs ? 0 : 2;
}
