import type { Clock, Logger } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import type { Member } from '../../member/member.ts';
import type { Archive } from '../archive.ts';
import { ArchiveError, messageOf } from '../archive-error.ts';
import { type Files, FileUploader } from '../files.ts';
import { baseName, segmentName } from '../format/names.ts';
import { encodeRecord, type Mark, markOf } from '../format/records.ts';
import { ARCHIVER_LIMITS, type ArchiverLimits } from '../limits.ts';
import { Job } from './job.ts';
import { Locator } from './locator.ts';
import { baseChunks, type OpenState, openState } from './member-state.ts';
import type { Position } from './position.ts';
import type { ArchiverStatus } from './status.ts';
import { Tail } from './tail.ts';

export interface ArchiverOptions {
  readonly archive: Archive;
  readonly logger: Logger;
  /** Returns the certificates and keys of the control plane. They are archived only if the archive is encrypted. */
  readonly files?: (() => Promise<Files>) | undefined;
  /** Identifies the cluster in the archive, if the member is only a copy of it. */
  readonly cluster?: string | undefined;
  /** Reports whether uploads must wait, because the member is a copy that may not equal its source. */
  readonly isPaused?: () => boolean;
  readonly limits?: Partial<ArchiverLimits>;
}

/**
 * Archives a member's applied entries. The member only copies each entry to the tail and never waits. The leader
 * uploads segments and bases; a follower watches, and uploads segments if the leader does not.
 */
export class Archiver {
  readonly #member: Member;
  readonly #clock: Clock;
  readonly #archive: Archive;
  readonly #logger: Logger;
  readonly #limits: ArchiverLimits;
  readonly #isPaused: () => boolean;
  readonly #tail: Tail;
  readonly #locator: Locator;
  readonly #files: FileUploader | undefined;
  readonly #jobs: Readonly<Record<'log' | 'base' | 'audit' | 'files', Job>>;
  readonly #closing = new AbortController();
  readonly #running: Promise<void>;
  readonly #counts = { segments: 0, bases: 0, bytes: 0, gaps: 0 };
  #position: Position | undefined;
  /** The term in which this member located `position` as the leader; 0 if it must do so again. */
  #term = 0;
  #segmentAtMs = Number.NEGATIVE_INFINITY;
  #followAtMs = 0;
  #isSuperseded = false;
  /** The newest revision that this member knows to be restorable, and the position that it was measured at. */
  #restorable: { readonly revision: number; readonly at: Position } | undefined;
  /** When this member first had an entry that is not archived; undefined if it has none. */
  #behindSinceMs: number | undefined;

  constructor(member: Member, { archive, logger, files, cluster, isPaused, limits }: ArchiverOptions) {
    const { clock } = member.io;
    this.#member = member;
    this.#clock = clock;
    this.#archive = archive;
    this.#logger = logger;
    this.#limits = { ...ARCHIVER_LIMITS, ...limits };
    this.#isPaused = isPaused ?? (() => false);
    this.#tail = new Tail(this.#mark(0), this.#limits);
    const waiting = { claimMs: this.#limits.claimMs, signal: this.#closing.signal };
    this.#locator = new Locator(member, { archive, tail: this.#tail, cluster, logger, ...waiting });
    this.#files = files !== undefined && archive.isEncrypted ? new FileUploader(archive, files) : undefined;
    const { retryMs, baseRetryMs, auditMs, filesMs } = this.#limits;
    const job = (name: string, pauseMs: number, retry: number): Job =>
      new Job(name, { clock, logger, pauseMs, retryMs: retry, isExcused: () => !member.isRunning });
    this.#jobs = {
      log: job('log', 0, retryMs),
      base: job('base', 0, baseRetryMs),
      audit: job('audit', auditMs, auditMs),
      files: job('files', filesMs, filesMs),
    };
    this.#behindSinceMs = clock.nowMs();
    member.replica.follow({
      applied: (entry) => this.#tail.append(entry, member.machine.lastWrites(), this.#mark(this.#tail.last.timeMs)),
      replaced: () => this.#tail.reset(this.#mark(this.#tail.last.timeMs)),
    });
    this.#running = this.#run();
  }

  /** The cause of a current failure, if there is one. */
  get failure(): string | undefined {
    const failed = Object.values(this.#jobs).find(({ error }) => error !== undefined);
    return failed && messageOf(failed.error);
  }

  status(): ArchiverStatus {
    this.#measure(); // the loop may be waiting for a store that does not respond
    const position = this.#position;
    const jobs = Object.values(this.#jobs);
    const errors = jobs.flatMap(({ error }) => error ?? []);
    const isTaken = errors.some((error) => error instanceof ArchiveError && error.code === 'FOREIGN');
    return {
      ...this.#counts,
      isLeader: this.#member.isLeader,
      timeline: position?.timeline.number ?? 0,
      revision: this.#restorable?.at === position ? (this.#restorable?.revision ?? 0) : 0,
      lagMs: this.#behindSinceMs === undefined ? 0 : this.#clock.nowMs() - this.#behindSinceMs,
      tailBytes: this.#tail.sizeBytes,
      failures: jobs.reduce((sum, { failures }) => sum + failures, 0),
      isFailing: errors.length > 0,
      isConflict: isTaken || this.#isSuperseded,
    };
  }

  /** Uploads the remaining entries, within a deadline, and closes the store. Call it after the member has stopped. */
  async close(): Promise<void> {
    this.#closing.abort();
    const done = new AbortController();
    void this.#running.then(() => this.#flush()).finally(() => done.abort());
    await sleep(this.#clock, this.#limits.closeMs, done.signal);
    if (!done.signal.aborted) this.#logger.warn({}, 'the last entries were not archived before the member stopped');
    this.#archive.store.close();
  }

  async #flush(): Promise<void> {
    if (this.#member.fenced !== undefined || !this.#member.isFounded || this.#isPaused()) return;
    try {
      const position = await this.#locator.asFollower();
      while (position !== undefined && this.#canExtend(position)) await this.#uploadSegment(position);
    } catch (error) {
      this.#logger.warn({ error: messageOf(error) }, 'the last entries were not archived before the member stopped');
    }
  }

  #mark(notBeforeMs: number): Mark {
    return markOf(this.#member.machine, Math.max(notBeforeMs, Math.floor(this.#clock.wallMs())));
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    const member = this.#member;
    while (!signal.aborted && member.isRunning) {
      // A fenced member does not trust its own state, so its hashes and rows must not reach the archive.
      if (member.isFounded && member.isServing && !this.#isPaused()) {
        await this.#jobs.log.run(() => (member.isLeader ? this.#lead() : this.#follow()));
        this.#tail.release(this.#position?.index ?? 0);
        this.#measure();
      }
      await sleep(this.#clock, this.#limits.tickMs, signal);
    }
  }

  async #lead(): Promise<void> {
    const term = this.#member.header().raftTerm;
    if (term !== this.#term || this.#position === undefined) {
      this.#position = await this.#locator.asLeader();
      this.#term = term;
      this.#segmentAtMs = Number.NEGATIVE_INFINITY;
    }
    const position = this.#position;
    try {
      await this.#advance(position);
    } catch (error) {
      // A failed upload may have succeeded, and another member may have continued in the meantime.
      this.#term = 0;
      throw error;
    }
    if (position.isWhole) void this.#jobs.audit.run(() => this.#audit(position));
    const files = this.#files;
    if (files !== undefined) void this.#jobs.files.run(() => files.upload(position.timeline, this.#mark(0).timeMs));
  }

  async #advance(position: Position): Promise<void> {
    const { segmentMs, heartbeatMs, segmentBytes } = this.#limits;
    // Segments after a gap are useless without a base, so they wait until one can start.
    const hasGap = position.index < this.#tail.start.index;
    if (this.#jobs.base.isReady && (hasGap || this.#needsBase(position))) await this.#startBase(position);
    const idleMs = this.#clock.nowMs() - this.#segmentAtMs;
    const isFull = (): boolean => this.#tail.sizeBytes > segmentBytes;
    if (this.#canExtend(position) && (idleMs >= segmentMs || isFull())) {
      do await this.#uploadSegment(position);
      while (this.#canExtend(position) && isFull() && this.#member.isLeader && this.#member.isServing);
    } else if (idleMs >= heartbeatMs && position.index === this.#tail.last.index) {
      // The heartbeat claims that nothing has changed until now, which a deposed leader cannot know.
      const { timeMs } = this.#mark(this.#tail.last.timeMs);
      await this.#member.readBarrier(this.#member.deadline());
      if (position.index === this.#tail.last.index) await this.#uploadSegment(position, timeMs);
    }
  }

  async #follow(): Promise<void> {
    this.#term = 0;
    this.#isSuperseded = false;
    for (const job of [this.#jobs.base, this.#jobs.audit, this.#jobs.files]) job.forget();
    const { followerMs } = this.#limits;
    const isCurrent = this.#position?.isWhole === true && this.#position.index >= this.#tail.last.index;
    if (this.#jobs.log.error === undefined && (isCurrent || this.#clock.nowMs() < this.#followAtMs)) return;
    this.#followAtMs = this.#clock.nowMs() + followerMs;
    const position = await this.#locator.asFollower();
    this.#position = position;
    if (position === undefined) return;
    // The leader may be unable to reach the archive, or there may be no leader for lack of a quorum.
    const isLeft = (): boolean => this.#ageMs(position.index + 1) >= followerMs;
    while (this.#canExtend(position) && isLeft() && this.#member.isServing) await this.#uploadSegment(position);
  }

  /** Updates the restorable revision and the lag. */
  #measure(): void {
    const position = this.#position;
    if (position?.isWhole !== true || position.index < this.#tail.start.index) {
      this.#behindSinceMs ??= this.#clock.nowMs();
      return;
    }
    this.#restorable = { revision: (this.#tail.markAt(position.index) ?? this.#tail.last).revision, at: position };
    const isCurrent = position.index >= this.#tail.last.index;
    this.#behindSinceMs = isCurrent ? undefined : this.#clock.nowMs() - this.#ageMs(position.index + 1);
  }

  #ageMs(index: number): number {
    const mark = this.#tail.markAt(index);
    return mark === undefined ? 0 : Math.max(0, this.#clock.wallMs() - mark.timeMs);
  }

  #canExtend({ index }: Position): boolean {
    return index >= this.#tail.start.index && index < this.#tail.last.index;
  }

  #needsBase({ isWhole, base, logBytes, segmentCount }: Position): boolean {
    const { leastLogBytes, requestBytes } = this.#limits;
    return !isWhole || logBytes + segmentCount * requestBytes > Math.max(leastLogBytes, base?.sizeBytes ?? 0);
  }

  /** Uploads the entries after the position. With `heartbeatMs` there are none, and that is the segment's time. */
  async #uploadSegment(position: Position, heartbeatMs?: number): Promise<void> {
    const first = position.index + 1;
    const { chunks, last } = this.#tail.after(position.index, this.#limits.segmentBytes);
    const mark = { ...last, timeMs: heartbeatMs ?? last.timeMs };
    const name = segmentName(position.timeline.number, first, mark);
    const sizeBytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
    this.#segmentAtMs = this.#clock.nowMs();
    await this.#archive.write(position.timeline, name, [encodeRecord(mark), ...chunks]);
    position.addSegment({ ...mark, name, first, sizeBytes });
    this.#tail.release(position.index);
    this.#counts.segments++;
    this.#counts.bytes += sizeBytes;
  }

  /** Records that the entries up to `mark` will not be archived. */
  async #skipTo(position: Position, mark: Mark): Promise<void> {
    const gap = { first: position.index + 1, last: mark.index };
    await this.#archive.recordGap(position.timeline, gap);
    if (position.index > 0) {
      this.#counts.gaps++;
      this.#logger.warn(gap, 'entries are no longer in memory and are left out of the archive; a new base follows');
    }
    position.skipTo(mark.index);
  }

  /** Brings the log up to the current state, then uploads that state in the background. */
  async #startBase(position: Position): Promise<void> {
    const state = await openState(this.#member);
    try {
      const mark = this.#tail.markAt(state.index);
      if (mark === undefined) throw new ArchiveError('UNAVAILABLE', 'the state changed too fast to start a base');
      while (position.index < mark.index) {
        if (this.#canExtend(position)) await this.#uploadSegment(position);
        else await this.#skipTo(position, mark);
      }
      void this.#jobs.base.run(() => this.#uploadBase(position, state, mark));
    } catch (error) {
      await state.view.close();
      throw error;
    }
  }

  async #uploadBase(position: Position, { view }: OpenState, mark: Mark): Promise<void> {
    const name = baseName(position.timeline.number, mark);
    let sizeBytes = 0;
    async function* counted(): AsyncGenerator<Buffer, void> {
      for await (const chunk of baseChunks(view, mark, position.timeline)) {
        sizeBytes += chunk.length;
        yield chunk;
      }
    }
    try {
      await this.#archive.write(position.timeline, name, counted());
    } finally {
      await view.close();
    }
    position.setBase({ ...mark, name, sizeBytes });
    this.#counts.bases++;
    this.#counts.bytes += sizeBytes;
    this.#logger.info({ object: name, revision: mark.revision, sizeBytes }, 'archived a base');
  }

  async #audit(position: Position): Promise<void> {
    const { timeline, index, base } = position;
    const { finding, isSuperseded } = await this.#locator.audit(timeline, index);
    if (isSuperseded && !this.#isSuperseded)
      this.#logger.error({ timeline: timeline.number }, 'another cluster has started a later timeline in this archive');
    this.#isSuperseded = isSuperseded;
    if (finding === 'whole' || position.base?.name !== base?.name) return;
    this.#logger.error({ timeline: timeline.number }, FINDINGS[finding]);
    if (finding === 'broken') position.isWhole = false;
    else this.#term = 0;
  }
}

const FINDINGS = {
  broken: 'objects have disappeared from the archive; a new base follows',
  gone: 'the timeline has disappeared from the archive',
  forked: 'another copy of this cluster writes to the same timeline; a new timeline follows',
} as const;
