import { SlabPool } from './frame-writer.ts';
import { HTTP2_LIMITS } from './limits.ts';
import type { Session, SessionGroup } from './session.ts';

/** The sessions of one server or client. They are flushed at the end of a turn and swept every second. */
export class Sessions implements SessionGroup {
  readonly slabs = new SlabPool();
  readonly #sessions = new Set<Session>();
  readonly #defer: (flush: () => void) => void;
  #dirty: Session[] = [];
  #sweeper: NodeJS.Timeout | undefined;
  readonly #later = new Set<Session>();
  #laterTimer: NodeJS.Timeout | undefined;

  /** `defer` calls its argument once the output that belongs in one write has been produced. */
  constructor(defer: (flush: () => void) => void = process.nextTick) {
    this.#defer = defer;
  }

  get size(): number {
    return this.#sessions.size;
  }

  [Symbol.iterator](): IterableIterator<Session> {
    return this.#sessions.values();
  }

  add(session: Session): void {
    if (session.isClosed) return;
    this.#sessions.add(session);
    this.#sweeper ??= setInterval(() => this.#sweep(), HTTP2_LIMITS.sweepMs).unref();
  }

  remove(session: Session): void {
    this.#sessions.delete(session);
    if (this.#sessions.size > 0) return;
    clearInterval(this.#sweeper);
    this.#sweeper = undefined;
  }

  flushSoon(session: Session): void {
    if (this.#dirty.push(session) === 1) this.#defer(() => this.#flush());
  }

  flushLater(session: Session): void {
    this.#later.add(session);
    this.#laterTimer ??= setTimeout(() => {
      this.#laterTimer = undefined;
      const later = [...this.#later];
      this.#later.clear();
      for (const waiting of later) waiting.flush();
    }, HTTP2_LIMITS.pingAnswerMs).unref();
  }

  #flush(): void {
    const dirty = this.#dirty;
    this.#dirty = [];
    for (const session of dirty) session.flush();
  }

  #sweep(): void {
    const nowMs = Date.now();
    for (const session of this.#sessions) session.sweep(nowMs);
  }
}
