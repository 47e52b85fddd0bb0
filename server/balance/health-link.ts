import { Cancellation } from '../../base/cancel.ts';
import { messageOf } from '../../base/error-message.ts';
import { ANNOUNCE_INTERVAL_MS, type Announcement, parseAnnouncement } from '../../base/readiness-stream.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { BALANCE_LIMITS } from './limits.ts';

/** The server's state, a failed request, or the time for which it has sent nothing. */
export type CheckResult =
  | ({ readonly type: 'answer' } & Announcement)
  | { readonly type: 'failure'; readonly reason: string }
  | { readonly type: 'silence'; readonly silentMs: number };

/** A request for /readyz that accepts the stream of readiness. */
export interface HealthCall {
  readonly signal: AbortSignal;
  /** Called with each line of a response with status 200. */
  readonly onLine: (line: string) => void;
}

export type HealthResponse = Pick<Announcement, 'status' | 'text' | 'headers'>;

interface LinkOptions {
  readonly clock: Clock;
  readonly request: (call: HealthCall) => Promise<HealthResponse>;
  readonly onResult: (result: CheckResult) => void;
  /** Called when `isOverdue` becomes true. */
  readonly onOverdue: () => void;
}

/** Follows one server's readiness. It holds the server's stream, and polls a server that responds without one. */
export class HealthLink {
  readonly #options: LinkOptions;
  #attempt = new AbortController();
  #pause = new Cancellation();
  #cancelTimer = (): void => undefined;
  #phase: 'asking' | 'overdue' | 'answered' = 'asking';
  /** The sum of the timeouts since the last result. A pause of this process thus counts as one. */
  #silentMs = 0;
  #isClosed = false;

  constructor(options: LinkOptions) {
    this.#options = options;
    void this.#run();
  }

  /** Whether a request has had no answer for `overdueMs`. */
  get isOverdue(): boolean {
    return this.#phase === 'overdue';
  }

  /** Asks the server now, instead of waiting for its next announcement. */
  ask(): void {
    if (this.#phase === 'answered') this.#interrupt();
  }

  close(): void {
    this.#isClosed = true;
    this.#interrupt();
  }

  #interrupt(): void {
    this.#cancelTimer();
    this.#attempt.abort();
    this.#pause.abort();
  }

  async #run(): Promise<void> {
    while (!this.#isClosed) {
      this.#attempt = new AbortController();
      this.#pause = new Cancellation();
      const { signal } = this.#attempt;
      const result = await this.#request(signal);
      this.#cancelTimer();
      if (result !== undefined && !signal.aborted) this.#report(result);
      await sleep(this.#options.clock, BALANCE_LIMITS.checkIntervalMs, this.#pause);
    }
  }

  /** Returns nothing at the regular end of a stream. */
  async #request(signal: AbortSignal): Promise<CheckResult | undefined> {
    const { clock, request } = this.#options;
    const startMs = clock.nowMs();
    let isStream = false;
    const onLine = (line: string): void => {
      const announcement = parseAnnouncement(line);
      if (announcement === undefined || signal.aborted) return;
      isStream = true;
      this.#expect(ANNOUNCE_INTERVAL_MS + BALANCE_LIMITS.checkTimeoutMs, 0);
      this.#report({ type: 'answer', ...announcement });
    };
    this.#phase = 'asking';
    const cancelOverdue = clock.after(BALANCE_LIMITS.overdueMs, () => {
      if (isStream) return;
      this.#phase = 'overdue';
      this.#options.onOverdue();
    });
    // The first silence may be the connection's fault. After that, more handshakes would add to an overload.
    this.#expect(BALANCE_LIMITS.checkTimeoutMs, this.#silentMs === 0 ? 0 : BALANCE_LIMITS.extraTimeouts);
    try {
      const { status, text, headers } = await request({ signal, onLine });
      if (isStream) return undefined;
      return { type: 'answer', status, text, headers, tookMs: clock.nowMs() - startMs, steadyMs: 0 };
    } catch (error) {
      return { type: 'failure', reason: messageOf(error) };
    } finally {
      cancelOverdue();
    }
  }

  /** Reports silence after each timeout, and abandons the request after the last. */
  #expect(timeoutMs: number, extraTimeouts: number): void {
    this.#cancelTimer();
    this.#cancelTimer = this.#options.clock.after(timeoutMs, () => {
      if (extraTimeouts > 0) this.#expect(timeoutMs, extraTimeouts - 1);
      else this.#attempt.abort();
      this.#silentMs += timeoutMs;
      this.#options.onResult({ type: 'silence', silentMs: this.#silentMs });
    });
  }

  #report(result: CheckResult): void {
    this.#phase = 'answered';
    this.#silentMs = 0;
    this.#options.onResult(result);
  }
}
