import { ConnectionError, ErrorCode } from '../../net/http2/protocol.ts';
import { GRPC_LIMITS } from './limits.ts';

/**
 * Limits client pings as grpc-go's keepalive.EnforcementPolicy does. A ping is a strike if it follows the previous one
 * too soon and nothing was sent on a stream in between. Errors: ConnectionError ENHANCE_YOUR_CALM "too_many_pings".
 */
export class PingPolicy {
  readonly #minIntervalMs: number;
  #lastAtMs = Number.NEGATIVE_INFINITY;
  #strikes = 0;

  /** `minIntervalMs` applies while there are active calls. */
  constructor(minIntervalMs: number) {
    this.#minIntervalMs = minIntervalMs;
  }

  onPing(nowMs: number, { hasStreams, hasSent }: { readonly hasStreams: boolean; readonly hasSent: boolean }): void {
    const sinceLastMs = nowMs - this.#lastAtMs;
    this.#lastAtMs = nowMs;
    if (hasSent) {
      this.#strikes = 0;
      return;
    }
    const minMs = hasStreams ? this.#minIntervalMs : GRPC_LIMITS.minPingIntervalIdleMs;
    if (sinceLastMs < minMs) this.#strikes++;
    if (this.#strikes > GRPC_LIMITS.maxPingStrikes) {
      throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, 'too_many_pings');
    }
  }
}
