import { Cancellation, type CancelSignal, whenAborted } from '../../base/cancel.ts';
import { AGES_HEADER, ANNOUNCE_INTERVAL_MS, type Announcement, READINESS_STREAM } from '../../base/readiness-stream.ts';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { sleep } from '../../io/timers.ts';
import type { SilentServers } from '../controller-runner/silent-servers.ts';
import type { Exchange } from '../filters/exchange.ts';
import type { Reply, Sink } from '../handlers/reply.ts';
import type { QuorumMonitor } from '../store/quorum-monitor.ts';
import { ANNOUNCE_LIMITS } from './limits.ts';
import type { ServersSlice } from './servers-slice.ts';

/** The result of the checks of /readyz. */
export type Verdict = Pick<Announcement, 'status' | 'text' | 'headers'>;

export interface AnnouncerParts {
  /** The plain clock: announcements must not wait in the queue of the anonymous user. */
  readonly clock: Clock;
  /** Ends the streams. */
  readonly stopping: CancelSignal;
  readonly slice: Pick<ServersSlice, 'read' | 'allows'>;
  /** A report of silence is announced at once. */
  readonly silentServers?: SilentServers | undefined;
  /** Its probes start the runs, so that both need only one read of the store. */
  readonly quorum?: Pick<QuorumMonitor, 'beforeProbe'> | undefined;
}

/** One run of the checks, encoded once for all streams. */
interface Round {
  /** Equal for rounds with the same verdict. */
  readonly key: string;
  readonly repeatMs: number;
  readonly line: Buffer;
  readonly lineWithSlice: Buffer;
}

interface Listener {
  readonly sink: Sink;
  readonly exchange: Pick<Exchange, 'user' | 'charge'>;
  sentKey: string;
  sentMs: number;
  getsSlice: boolean;
  authorizedMs: number;
}

/**
 * Announces the server's readiness to the balancers of all nodes. It runs the checks once for all of them, and only
 * while one listens. Each line follows a run, so a server whose checks hang falls silent.
 */
export class Announcer {
  readonly #check: () => Promise<Verdict>;
  readonly #parts: AnnouncerParts;
  readonly #listeners = new Set<Listener>();
  #round: Promise<Round> | undefined;
  #steadySinceMs: number | undefined;
  #isAnnouncing = false;

  /** `check` must not reject. */
  constructor(check: () => Promise<Verdict>, parts: AnnouncerParts) {
    this.#check = check;
    this.#parts = parts;
  }

  /** Returns a stream, or undefined if the server takes no more. */
  open(exchange: Listener['exchange']): Reply | undefined {
    if (this.#parts.stopping.aborted || this.#listeners.size >= ANNOUNCE_LIMITS.maxStreams) return undefined;
    const headers = { 'content-type': READINESS_STREAM, 'cache-control': 'no-cache, private' };
    return { type: 'stream', status: 200, headers, run: (sink) => this.#serve(sink, exchange) };
  }

  async #serve(sink: Sink, exchange: Listener['exchange']): Promise<void> {
    const { clock, stopping } = this.#parts;
    const listener: Listener = { sink, exchange, sentKey: '', sentMs: 0, getsSlice: false, authorizedMs: 0 };
    const ended = new Cancellation();
    const end = (): void => ended.abort();
    whenAborted(stopping, end);
    whenAborted(sink.closed, end);
    void this.#authorize(listener);
    this.#listeners.add(listener);
    if (!this.#isAnnouncing) void this.#keepAnnouncing();
    this.#send(listener, await this.#shareRound());
    await sleep(clock, ANNOUNCE_LIMITS.streamMs, ended);
    this.#listeners.delete(listener);
    stopping.removeEventListener('abort', end);
  }

  async #keepAnnouncing(): Promise<void> {
    const { clock, stopping, silentServers, quorum } = this.#parts;
    this.#isAnnouncing = true;
    this.#steadySinceMs = undefined;
    while (this.#listeners.size > 0 && !stopping.aborted) {
      const news = new Cancellation();
      const unsubscribe = silentServers?.subscribe(() => news.abort());
      const round = await this.#shareRound();
      await new Pacer(clock).each([...this.#listeners], (listener) => this.#send(listener, round));
      const stopWaiting = quorum?.beforeProbe(() => {
        void this.#shareRound();
        news.abort();
      });
      await sleep(clock, ANNOUNCE_LIMITS.checkIntervalMs, news);
      stopWaiting?.();
      unsubscribe?.();
    }
    this.#isAnnouncing = false;
  }

  #shareRound(): Promise<Round> {
    return (this.#round ??= this.#runRound().finally(() => {
      this.#round = undefined;
    }));
  }

  async #runRound(): Promise<Round> {
    const { clock, slice } = this.#parts;
    const startMs = clock.nowMs();
    const verdict = await this.#check();
    const nowMs = clock.nowMs();
    const tookMs = Math.round(nowMs - startMs);
    const isReady = verdict.status === 200;
    this.#steadySinceMs = isReady && tookMs < ANNOUNCE_LIMITS.promptMs ? (this.#steadySinceMs ?? nowMs) : undefined;
    const announcement = { ...verdict, tookMs, steadyMs: Math.round(nowMs - (this.#steadySinceMs ?? nowMs)) };
    return {
      key: JSON.stringify({ ...verdict, headers: { ...verdict.headers, [AGES_HEADER]: undefined } }),
      repeatMs: isReady ? ANNOUNCE_INTERVAL_MS : ANNOUNCE_LIMITS.failureIntervalMs,
      line: encode(announcement),
      lineWithSlice: encode({ ...announcement, slice: slice.read() }),
    };
  }

  #send(listener: Listener, round: Round): void {
    const { clock } = this.#parts;
    const nowMs = clock.nowMs();
    const isDue = nowMs - listener.sentMs > round.repeatMs - ANNOUNCE_LIMITS.checkIntervalMs / 2;
    if ((!isDue && round.key === listener.sentKey) || !this.#listeners.has(listener)) return;
    listener.sentKey = round.key;
    listener.sentMs = nowMs;
    if (!listener.sink.write(listener.getsSlice ? round.lineWithSlice : round.line)) listener.sink.destroy();
    if (nowMs - listener.authorizedMs > ANNOUNCE_LIMITS.authorizeIntervalMs) void this.#authorize(listener);
    listener.exchange.charge?.addTime(clock.nowMs() - nowMs);
  }

  /** No announcement waits for this, because an authorizer may be a webhook. */
  async #authorize(listener: Listener): Promise<void> {
    listener.authorizedMs = this.#parts.clock.nowMs();
    listener.getsSlice = await this.#parts.slice.allows(listener.exchange.user);
  }
}

const encode = (announcement: Announcement): Buffer => Buffer.from(`${JSON.stringify(announcement)}\n`);
