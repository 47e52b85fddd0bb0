import { keyBehind } from '../../base/bytes.ts';
import { type Clock, DiskError } from '../../io/interfaces.ts';
import { decodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { BackendWriter } from '../apply/backend-writer.ts';
import type { MemberLimits } from '../config.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { MemberEvent } from '../observer.ts';

export interface ScrubberOptions {
  readonly clock: Clock;
  readonly writer: BackendWriter;
  readonly limits: Pick<MemberLimits, 'scrubEveryMs'>;
  /** Whether the start has just read all rows. */
  readonly isVerified: boolean;
  readonly onEvent: (event: MemberEvent) => void;
  readonly onFailure: (error: unknown) => void;
}

/** A pass over the rows up to the revision `through`, which has reached `from`. */
interface Pass {
  readonly through: number;
  readonly startMs: number;
  from: Uint8Array;
  bytes: number;
}

/**
 * Slowly reads all revisions, so that the backend reports damage to rows that no client reads. While the cache has space
 * for all the values that it lacks, as after a start from a checkpoint, it reads faster and fills the cache.
 */
export class Scrubber {
  readonly #options: ScrubberOptions;
  #pass: Pass | undefined;
  #nextPassMs: number;
  #busy: Promise<void> | undefined;
  #stopped = false;

  constructor(options: ScrubberOptions) {
    this.#options = options;
    this.#nextPassMs =
      options.isVerified && options.writer.machine.cacheState().uncachedBytes === 0
        ? options.clock.nowMs() + options.limits.scrubEveryMs
        : 0;
  }

  /** Called when a snapshot has replaced the machine, whose cache is then empty. */
  replaced(): void {
    this.#pass = undefined;
    if (this.#canFillCache) this.#nextPassMs = 0;
  }

  tick(): void {
    const { clock, writer } = this.#options;
    if (this.#stopped || this.#busy !== undefined || clock.nowMs() < this.#nextPassMs) return;
    this.#pass ??= { through: writer.machine.revision, startMs: clock.nowMs(), from: new Uint8Array(0), bytes: 0 };
    this.#busy = this.#step(this.#pass)
      .catch((error: unknown) => this.#onError(error))
      .finally(() => {
        this.#busy = undefined;
      });
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#busy;
  }

  get #canFillCache(): boolean {
    const { machine } = this.#options.writer;
    const { limitBytes, uncachedBytes } = machine.cacheState();
    return uncachedBytes > 0 && machine.memory().values + uncachedBytes <= limitBytes;
  }

  async #step(pass: Pass): Promise<void> {
    const { clock, writer, limits, onEvent } = this.#options;
    const { scrubBytes, fillCacheBytes, fillCacheMs } = MEMBER_LIMITS;
    const fills = this.#canFillCache;
    const untilBytes = pass.bytes + (fills ? fillCacheBytes : scrubBytes);
    const untilMs = clock.nowMs() + fillCacheMs;
    const view = writer.backend.view({ isLive: true });
    try {
      while (pass.bytes < untilBytes && clock.nowMs() < untilMs && !this.#stopped) {
        const rows = await view.scan('revision', { from: pass.from, limit: 1024, maxBytes: 256 * 1024 });
        for (const { key, value } of rows) {
          const at = fills ? decodeRevisionKey(key) : undefined;
          if (at !== undefined) writer.machine.cache(at, value, { displaces: false });
          pass.bytes += key.length + value.length;
        }
        const last = rows.at(-1)?.key;
        if (last !== undefined && (decodeRevisionKey(last)?.main ?? 0) <= pass.through) pass.from = keyBehind(last);
        else {
          if (this.#pass !== pass) return;
          this.#pass = undefined;
          this.#nextPassMs = clock.nowMs() + limits.scrubEveryMs;
          return onEvent({ type: 'storeVerified', bytes: pass.bytes, durationMs: clock.nowMs() - pass.startMs });
        }
      }
    } finally {
      await view.close();
    }
  }

  /** Ends the pass, and reports its error. CLOSED is ignored, because another backend is current by the next tick. */
  #onError(error: unknown): void {
    if (error instanceof DiskError && error.code === 'CLOSED') return;
    this.#pass = undefined;
    this.#nextPassMs = this.#options.clock.nowMs() + this.#options.limits.scrubEveryMs;
    this.#options.onFailure(error);
  }
}
