import { setTimeout as pause } from 'node:timers/promises';
import type { AuditEvent } from './event.ts';
import { AUDIT_LIMITS } from './limits.ts';
import type { AuditSink, OnLoss } from './sink.ts';

export interface BatchSettings {
  /** Maximum number of queued events. Further ones are dropped. */
  readonly bufferSize: number;
  readonly maxBatchSize: number;
  /** An incomplete batch is sent after this delay. */
  readonly maxWaitMs: number;
  /** The rate in batches per second, and the burst. Undefined means no limit. */
  readonly throttle: { readonly perSecond: number; readonly burst: number } | undefined;
}

/** The mode `batch`: requests never wait. Source: apiserver plugin/pkg/audit/buffered. */
export class Batches implements AuditSink {
  readonly #sink: AuditSink;
  readonly #settings: BatchSettings;
  readonly #onLoss: OnLoss;
  readonly #waiting: AuditEvent[] = [];
  readonly #underWay = new Set<Promise<unknown>>();
  #timer: NodeJS.Timeout | undefined;
  #tokens: number;
  #filledAtMs = performance.now();
  #sending = false;
  #closed = false;

  constructor(sink: AuditSink, settings: BatchSettings, onLoss: OnLoss) {
    this.#sink = sink;
    this.#settings = settings;
    this.#onLoss = onLoss;
    this.#tokens = settings.throttle?.burst ?? 0;
  }

  async record(events: readonly AuditEvent[]): Promise<boolean> {
    const freeSlots = this.#closed ? 0 : this.#settings.bufferSize - this.#waiting.length;
    this.#waiting.push(...events.slice(0, freeSlots));
    if (events.length > freeSlots) {
      const why = this.#closed ? 'audit backend shut down' : 'audit buffer queue blocked';
      this.#onLoss('buffered', new Error(why), events.length - Math.max(freeSlots, 0));
    }
    if (this.#waiting.length >= this.#settings.maxBatchSize) void this.#send();
    else this.#timer ??= setTimeout(() => void this.#send(), this.#settings.maxWaitMs).unref();
    return true;
  }

  async close(): Promise<void> {
    this.#closed = true;
    const deadline = AbortSignal.timeout(AUDIT_LIMITS.closeTimeoutMs);
    const ended = new Promise<void>((resolve) => deadline.addEventListener('abort', () => resolve(), { once: true }));
    const emptied = async (): Promise<void> => {
      while (this.#waiting.length > 0 && !deadline.aborted) {
        await this.#send();
        if (this.#sending) await pause(10);
      }
      await Promise.all(this.#underWay);
    };
    await Promise.race([emptied(), ended]);
    clearTimeout(this.#timer);
    if (this.#waiting.length > 0)
      this.#onLoss('buffered', new Error('the server stops'), this.#waiting.splice(0).length);
    await this.#sink.close();
  }

  /** Sends the queued events in batches, at the allowed rate. */
  async #send(): Promise<void> {
    if (this.#sending) return;
    this.#sending = true;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    try {
      // The first batch includes all events queued by then. A remainder smaller than a batch waits for its own
      // deadline.
      do {
        await this.#allowed();
        const batch = this.#waiting.splice(0, this.#settings.maxBatchSize);
        if (batch.length === 0) break;
        const sent: Promise<unknown> = this.#sink.record(batch).finally(() => this.#underWay.delete(sent));
        this.#underWay.add(sent);
      } while (this.#waiting.length >= this.#settings.maxBatchSize);
    } finally {
      this.#sending = false;
    }
    if (this.#waiting.length > 0 && !this.#closed)
      this.#timer ??= setTimeout(() => void this.#send(), this.#settings.maxWaitMs).unref();
  }

  async #allowed(): Promise<void> {
    while (this.#underWay.size >= AUDIT_LIMITS.batchesUnderWay) await Promise.race(this.#underWay);
    const { throttle } = this.#settings;
    if (throttle === undefined) return;
    for (;;) {
      const now = performance.now();
      this.#tokens = Math.min(throttle.burst, this.#tokens + ((now - this.#filledAtMs) / 1_000) * throttle.perSecond);
      this.#filledAtMs = now;
      if (this.#tokens >= 1) break;
      await pause(Math.ceil(((1 - this.#tokens) / throttle.perSecond) * 1_000), undefined, { ref: false });
    }
    this.#tokens--;
  }
}
