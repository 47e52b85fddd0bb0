import { keyBehind } from '../../base/bytes.ts';
import { type Clock, DiskError } from '../../io/interfaces.ts';
import type { MemoryBudget } from '../../io/memory-budget.ts';
import { freeze, streamOf } from '../../storage/backend/frozen.ts';
import { decodeRevisionKey, encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { BackendWriter } from '../apply/backend-writer.ts';
import type { MemberLimits } from '../config.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { MemberEvent } from '../observer.ts';
import { SCRUB_READER } from './scrub-reader.ts';

export interface ScrubberOptions {
  readonly clock: Clock;
  readonly writer: BackendWriter;
  readonly budget: Pick<MemoryBudget, 'passed'>;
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
 * for all the values that it lacks, as after a start from a checkpoint, it reads without pauses and fills the cache. Each step
 * has its own view, so that none pins files for long.
 */
export class Scrubber {
  readonly #options: ScrubberOptions;
  #pass: Pass | undefined;
  #nextStepMs: number;
  #busy: Promise<void> | undefined;
  #stopped = false;

  constructor(options: ScrubberOptions) {
    this.#options = options;
    this.#nextStepMs =
      options.isVerified && options.writer.machine.cacheState().uncachedBytes === 0
        ? options.clock.nowMs() + options.limits.scrubEveryMs
        : 0;
  }

  /** Called when a snapshot has replaced the machine, whose cache is then empty. */
  replaced(): void {
    this.#pass = undefined;
    if (this.#canFillCache) this.#nextStepMs = 0;
  }

  tick(): void {
    const { clock, writer } = this.#options;
    if (this.#stopped || this.#busy !== undefined || clock.nowMs() < this.#nextStepMs) return;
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
    const { clock, writer, limits, budget, onEvent } = this.#options;
    const withRows = this.#canFillCache;
    const untilBytes = pass.bytes + MEMBER_LIMITS.scrubBytes;
    const view = await freeze(writer.backend, { isLive: true });
    try {
      const range = { from: pass.from, to: encodeRevisionKey(pass.through + 1, 0, false) };
      for await (const { bytes, lastKey, rows } of streamOf(view, SCRUB_READER, { ...range, withRows })) {
        if (this.#stopped || this.#pass !== pass) return;
        for (const { key, value } of rows) {
          const at = decodeRevisionKey(key);
          if (at !== undefined) writer.machine.cache(at, value, { displaces: false });
        }
        if (withRows) budget.passed(bytes);
        pass.from = keyBehind(lastKey);
        pass.bytes += bytes;
        if (pass.bytes < untilBytes) continue;
        if (!this.#canFillCache) this.#nextStepMs = clock.nowMs() + MEMBER_LIMITS.scrubPauseMs;
        return;
      }
    } finally {
      await view.close();
    }
    if (this.#pass !== pass) return;
    this.#pass = undefined;
    this.#nextStepMs = clock.nowMs() + limits.scrubEveryMs;
    onEvent({ type: 'storeVerified', bytes: pass.bytes, durationMs: clock.nowMs() - pass.startMs });
  }

  /** Ends the pass, and reports its error. CLOSED is ignored, because another backend is current by the next tick. */
  #onError(error: unknown): void {
    if (error instanceof DiskError && error.code === 'CLOSED') return;
    this.#pass = undefined;
    this.#nextStepMs = this.#options.clock.nowMs() + this.#options.limits.scrubEveryMs;
    this.#options.onFailure(error);
  }
}
