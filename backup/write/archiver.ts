import { messageOf } from '../../base/error-message.ts';
import type { Clock, Logger } from '../../io/interfaces.ts';
import { Pause, sleep } from '../../io/timers.ts';
import type { ReplicaFollower } from '../../member/apply/replica.ts';
import type { Member } from '../../member/member.ts';
import { streamOf } from '../../storage/backend/frozen.ts';
import type { EntryWrites } from '../../storage/machine/machine.ts';
import { type Archive, recordOf, type Timeline, type TimelineWriter } from '../archive.ts';
import { ArchiveError } from '../archive-error.ts';
import { steadyTime } from '../clock.ts';
import type { Files } from '../files.ts';
import { baseName, segmentName } from '../format/names.ts';
import { encodeRecord, type Mark, markOf } from '../format/records.ts';
import { ARCHIVER_LIMITS, type ArchiverLimits, CLOCK_LIMITS } from '../limits.ts';
import type { Retention } from '../prune.ts';
import { Backlog } from './backlog.ts';
import { BASE_READER } from './base-reader.ts';
import { BaseRequests, type Outcome, type TakenBase } from './base-requests.ts';
import { Job } from './job.ts';
import { Keeper } from './keeper.ts';
import { Locator } from './locator.ts';
import { type OpenState, openState } from './member-state.ts';
import type { Position } from './position.ts';
import type { Flaw } from './scrubber.ts';
import type { ArchiverStatus } from './status.ts';
import { Tail } from './tail.ts';
import { Witness } from './witness.ts';

export interface ArchiverOptions {
  readonly archive: Archive;
  readonly logger: Logger;
  /** Returns the certificates and keys of the control plane. They are archived only if the archive is encrypted. */
  readonly files?: (() => Promise<Files>) | undefined;
  /** Identifies the cluster in the archive, if the member is only a copy of it. */
  readonly cluster?: string | undefined;
  /** Returns the generation in a master's state. */
  readonly writer?: (() => TimelineWriter | undefined) | undefined;
  /** Reports whether uploads must wait, because the member is a copy that may not equal its source. */
  readonly isPaused?: () => boolean;
  /** Reports whether a paused archiver will begin a timeline, which needs none of the entries so far. */
  readonly dropsLog?: () => boolean;
  /** Sees every entry, and selects those that may wait for the next heartbeat. All others are urgent. */
  readonly renewals?: { mayWait(writes: EntryWrites): boolean };
  /** If set, the leader prunes the archive. */
  readonly retention?: Retention | undefined;
  /** Set if the archiver may only continue an archive, because it has no key. */
  readonly needsKey?: boolean | undefined;
  /** The member's archiver until now. This one takes over the entries that it has not uploaded. */
  readonly predecessor?: Archiver | undefined;
  readonly limits?: Partial<ArchiverLimits>;
}

interface StartedBase {
  readonly view: OpenState['view'];
  readonly mark: Mark;
  readonly outcome: Outcome;
}

/**
 * Archives a member's applied entries. The member only copies each entry to the tail and never waits. The leader
 * uploads segments and bases; a follower watches, and uploads segments if the leader does not.
 */
export class Archiver {
  /** Receives the member's entries. The constructor attaches it. */
  readonly follower: ReplicaFollower;
  readonly #member: Member;
  readonly #clock: Clock;
  readonly #archive: Archive;
  readonly #logger: Logger;
  readonly #limits: ArchiverLimits;
  readonly #isPaused: () => boolean;
  readonly #dropsLog: () => boolean;
  readonly #needsKey: boolean;
  readonly #tail: Tail;
  readonly #backlog: Backlog;
  readonly #locator: Locator;
  readonly #keeper: Keeper;
  readonly #witness: Witness;
  readonly #requests = new BaseRequests();
  readonly #jobs: Readonly<Record<'log' | 'base', Job>>;
  readonly #closing = new AbortController();
  readonly #pause: Pause;
  readonly #running: Promise<void>;
  readonly #counts = { segments: 0, bases: 0, bytes: 0, gaps: 0, repairs: 0 };
  #position: Position | undefined;
  /** The term in which this member located `position` as the leader; 0 if it must do so again. */
  #term = 0;
  #segmentAtMs = Number.NEGATIVE_INFINITY;
  #lastUpload = '';
  #followAtMs = 0;
  /** The wall clock less the monotonic one, at the last tick. */
  #clockOffsetMs: number;
  /** The newest revision that this member knows to be restorable, and the position that it was measured at. */
  #restorable: { readonly revision: number; readonly at: Position } | undefined;
  /** When this member first had an entry that is not archived; undefined if it has none. */
  #behindSinceMs: number | undefined;

  constructor(member: Member, options: ArchiverOptions) {
    const { archive, logger, files, cluster, writer, isPaused, renewals, retention, limits } = options;
    const { needsKey = false, predecessor } = options;
    const { clock } = member.io;
    this.#member = member;
    this.#clock = clock;
    this.#archive = archive;
    this.#logger = logger;
    this.#limits = { ...ARCHIVER_LIMITS, ...limits };
    this.#pause = new Pause(clock, this.#closing.signal);
    this.#isPaused = isPaused ?? (() => false);
    this.#dropsLog = options.dropsLog ?? (() => false);
    this.#needsKey = needsKey;
    this.#tail = predecessor === undefined ? new Tail(this.#mark(0), this.#limits) : predecessor.#tail.clone();
    this.#backlog = new Backlog(this.#limits);
    this.#witness = new Witness(member, this.#limits);
    const waiting = { limits: this.#limits, signal: this.#closing.signal };
    this.#locator = new Locator(member, { archive, tail: this.#tail, cluster, writer, needsKey, logger, ...waiting });
    const createJob = (name: string, pauseMs: number, retryMs: number): Job =>
      new Job(name, {
        clock,
        logger,
        pauseMs,
        retryMs,
        isExcused: () => !member.isRunning || this.#closing.signal.aborted,
      });
    const { retryMs, baseRetryMs } = this.#limits;
    this.#jobs = { log: createJob('log', 0, retryMs), base: createJob('base', 0, baseRetryMs) };
    this.#keeper = new Keeper({
      archive,
      locator: this.#locator,
      clock,
      logger,
      limits: this.#limits,
      files,
      retention,
      createJob,
      onBytes: (bytes) => member.budget.passed(bytes),
      onFlaw: (flaw) => this.#replaceChain(flaw),
      onLost: () => {
        this.#term = 0;
        this.#wake();
      },
    });
    this.#clockOffsetMs = clock.wallMs() - clock.nowMs();
    this.#behindSinceMs = clock.nowMs();
    this.follower = {
      applied: (entry) => {
        const writes = member.machine.lastWrites();
        const nowMs = clock.nowMs();
        const isNewTerm = entry.term !== this.#tail.last.term;
        this.#tail.append(entry, writes, this.#mark(this.#tail.last.timeMs), nowMs);
        if (renewals?.mayWait(writes) !== true) this.#backlog.add(entry.index, nowMs);
        if (isNewTerm || this.#hasUrgentEntries) this.#wake();
      },
      lastUpload: () => (this.#term > 0 && this.#position?.isWhole === true && !this.#isBroken ? this.#lastUpload : ''),
      memoryBytes: () => this.#tail.sizeBytes,
      replaced: () => {
        this.#tail.reset(this.#mark(this.#tail.last.timeMs));
        this.#wake();
      },
    };
    member.replica.follow(this.follower);
    this.#running = this.#run();
  }

  /** The cause of a current failure, if there is one. */
  get failure(): string | undefined {
    const failed = this.#allJobs.find(({ error }) => error !== undefined);
    return failed && messageOf(failed.error);
  }

  /** The cluster's timeline, unless this member cannot use it or has not found it. */
  get workingTimeline(): Timeline | undefined {
    return this.#jobs.log.error === undefined ? this.#position?.timeline : undefined;
  }

  /** Uploads a base with every write so far. Only the leader can. Errors: ArchiveError, StoreError. */
  async takeBase(): Promise<TakenBase> {
    await this.#member.readBarrier(this.#member.deadline());
    if (!this.#member.isLeader || this.#closing.signal.aborted) throw notLeader();
    this.#wake();
    return this.#requests.request();
  }

  status(): ArchiverStatus {
    this.#measure(); // the loop may be waiting for a store that does not respond
    const position = this.#position;
    const jobs = this.#allJobs;
    const errors = jobs.flatMap(({ error }) => error ?? []);
    const isTaken = errors.some((error) => error instanceof ArchiveError && error.code === 'FOREIGN');
    return {
      ...this.#counts,
      isLeader: this.#member.isLeader,
      timeline: position?.timeline.number ?? 0,
      timelineId: position?.timeline.id,
      keyId: this.#archive.keyId,
      lacksKey: this.#needsKey,
      revision: this.#restorable?.at === position ? (this.#restorable?.revision ?? 0) : 0,
      lagMs: this.#behindSinceMs === undefined ? 0 : this.#clock.nowMs() - this.#behindSinceMs,
      tailBytes: this.#tail.sizeBytes,
      failures: jobs.reduce((sum, { failures }) => sum + failures, 0),
      isFailing: errors.length > 0,
      isBroken: this.#isBroken,
      isShared: this.#member.isLeader || this.#witness.seesLeader,
      isConflict: isTaken || (this.#member.isLeader && (this.#locator.isSuperseded || this.#locator.hasRival)),
    };
  }

  /**
   * Uploads the remaining entries, within a deadline, and closes the store. Call it when no more entries arrive. With
   * `isReplaced`, a successor uploads them to the same archive.
   */
  async close({ isReplaced = false } = {}): Promise<void> {
    this.#closing.abort();
    const done = new AbortController();
    void this.#running.then(() => (isReplaced ? undefined : this.#flush())).finally(() => done.abort());
    await sleep(this.#clock, this.#limits.closeMs, done.signal);
    if (!done.signal.aborted) this.#logger.warn({}, 'the last entries were not archived before the member stopped');
    this.#archive.store.close();
  }

  get #allJobs(): readonly Job[] {
    return [...Object.values(this.#jobs), ...Object.values(this.#keeper.jobs)];
  }

  get #isBroken(): boolean {
    return this.#requests.flaw?.isBroken === true;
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

  #mark(previousMs: number): Mark {
    return markOf(this.#member.machine, steadyTime(previousMs, Math.floor(this.#clock.wallMs())));
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    const member = this.#member;
    while (!signal.aborted && member.isRunning) {
      // A fenced member does not trust its own state, so its hashes and rows must not reach the archive.
      if (member.isFounded && member.isServing && !this.#isPaused()) {
        this.#watchClock();
        await this.#jobs.log.run(() => (member.isLeader ? this.#lead() : this.#follow()));
        if (this.#jobs.log.error !== undefined) this.#requests.reject(this.#jobs.log.error);
        this.#tail.release(this.#position?.index ?? 0);
        this.#backlog.release(this.#position?.index ?? 0);
        this.#measure();
      } else {
        this.#requests.reject(notLeader());
        if (this.#dropsLog()) this.#tail.release(this.#tail.last.index);
      }
      await this.#pause.wait(this.#pauseMs());
    }
    this.#requests.reject(notLeader());
  }

  #wake(): void {
    this.#pause.shorten(this.#limits.tickMs);
  }

  get #hasUrgentEntries(): boolean {
    const isFull = this.#tail.sizeBytes > this.#limits.segmentBytes;
    return isFull || this.#backlog.sinceMs(this.#position?.index ?? 0) !== undefined;
  }

  /** Returns a tick, unless the archive is sound and only a heartbeat or a check will become due. */
  #pauseMs(): number {
    const { tickMs, segmentMs, heartbeatMs } = this.#limits;
    const position = this.#position;
    const isSound = position?.isWhole === true && this.#behindSinceMs === undefined && !this.#requests.isPending;
    if (!isSound || this.#hasUrgentEntries || this.#jobs.log.error !== undefined) return tickMs;
    if (!this.#member.isLeader) return this.#witness.seesLeader ? Math.max(tickMs, segmentMs) : tickMs;
    if (this.#term === 0 || this.#needsBase(position)) return tickMs;
    return Math.max(tickMs, Math.min(segmentMs, this.#segmentAtMs + heartbeatMs - this.#clock.nowMs()));
  }

  /** After a jump of the clock, the next segment or heartbeat is due at once, so that the archive shows the jump. */
  #watchClock(): void {
    const offsetMs = this.#clock.wallMs() - this.#clock.nowMs();
    if (Math.abs(offsetMs - this.#clockOffsetMs) > CLOCK_LIMITS.stepMs) this.#segmentAtMs = Number.NEGATIVE_INFINITY;
    this.#clockOffsetMs = offsetMs;
  }

  async #lead(): Promise<void> {
    const term = this.#member.header().raftTerm;
    if (term !== this.#term || this.#position === undefined || !this.#locator.isOfGeneration(this.#position.timeline)) {
      const known = this.#position && { timeline: this.#position.timeline, base: this.#position.base };
      this.#position = await this.#locator.asLeader();
      const reason = known && describeLoss(known, this.#position);
      if (reason !== undefined) this.#replaceChain({ reason, isBroken: true });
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
    this.#keeper.tend(position, { isSound: position.isWhole && this.#requests.flaw === undefined });
  }

  async #advance(position: Position): Promise<void> {
    const { segmentMs, heartbeatMs, segmentBytes } = this.#limits;
    // Segments after a gap are useless without a base, so they wait until one can start.
    const hasGap = position.index < this.#tail.start.index;
    if (this.#jobs.base.isReady && (hasGap || this.#needsBase(position))) await this.#startBase(position);
    const idleMs = this.#clock.nowMs() - this.#segmentAtMs;
    const isFull = (): boolean => this.#tail.sizeBytes > segmentBytes;
    const pauseMs = this.#backlog.sinceMs(position.index) === undefined ? heartbeatMs : segmentMs;
    if (this.#canExtend(position) && (idleMs >= pauseMs || isFull())) {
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
    this.#keeper.resign();
    this.#jobs.base.forget();
    // The next leader audits the chain itself.
    this.#requests.flaw = undefined;
    this.#requests.reject(notLeader());
    const { followerMs, segmentMs } = this.#limits;
    const known = this.#position;
    // A probe before the leader's upload would find no news, and list the archive.
    const urgentMs = this.#backlog.sinceMs(known?.index ?? 0) ?? Number.POSITIVE_INFINITY;
    const expectsUpload = this.#clock.nowMs() - urgentMs >= 2 * segmentMs;
    const isCurrent = known?.isWhole === true && known.index >= this.#tail.start.index && !expectsUpload;
    const isDue = this.#witness.needsProbe() || (!isCurrent && this.#clock.nowMs() >= this.#followAtMs);
    if (this.#jobs.log.error === undefined && !isDue) return;
    this.#followAtMs = this.#clock.nowMs() + followerMs;
    const upload = known && (await this.#locator.followLeader(known));
    if (known !== undefined && upload === 'found' && !this.#isLeft(known)) return this.#witness.observe(known);
    const position = await this.#locator.asFollower();
    this.#position = position;
    this.#witness.observe(upload === 'missing' ? undefined : position);
    while (position !== undefined && this.#isLeft(position) && this.#member.isServing)
      await this.#uploadSegment(position);
  }

  /** Reports whether a follower must upload: the leader may be unable to reach the archive, or there may be none. */
  #isLeft(position: Position): boolean {
    const { followerMs, heartbeatMs } = this.#limits;
    // Without the leader's heartbeats, only renewals show a restore that the cluster still runs.
    const graceMs = this.#witness.seesLeader ? heartbeatMs : 0;
    return this.#canExtend(position) && this.#overdueMs(position, graceMs) >= followerMs;
  }

  /** Updates the restorable revision and the lag. */
  #measure(): void {
    const position = this.#position;
    if (this.#isBroken) this.#restorable = undefined;
    if (position?.isWhole !== true || this.#isBroken || position.index < this.#tail.start.index) {
      this.#behindSinceMs ??= this.#clock.nowMs();
      return;
    }
    this.#restorable = { revision: (this.#tail.markAt(position.index) ?? this.#tail.last).revision, at: position };
    const overdueMs = this.#overdueMs(position, this.#limits.heartbeatMs);
    this.#behindSinceMs = overdueMs === 0 ? undefined : this.#clock.nowMs() - overdueMs;
  }

  /** Returns the age of the oldest entry after a position. That of a renewal counts from `graceMs` later. */
  #overdueMs({ index }: Position, graceMs: number): number {
    const nowMs = this.#clock.nowMs();
    const firstMs = this.#tail.appliedAtMs(index + 1) ?? nowMs;
    const urgentMs = Math.max(firstMs, this.#backlog.sinceMs(index) ?? nowMs);
    return Math.max(0, nowMs - Math.min(urgentMs, firstMs + graceMs));
  }

  #canExtend({ index }: Position): boolean {
    return index >= this.#tail.start.index && index < this.#tail.last.index;
  }

  #needsBase({ isWhole, base, logBytes, segmentCount, timeMs }: Position): boolean {
    const { leastLogBytes, requestBytes, quietSegments, quietMs } = this.#limits;
    if (base === undefined || !isWhole || this.#requests.isPending) return true;
    // Only a success ends the report of a failure, even if its request is gone.
    if (this.#jobs.base.error !== undefined) return true;
    if (base.sizeBytes < leastLogBytes && segmentCount >= quietSegments && timeMs - base.timeMs >= quietMs) return true;
    return logBytes + segmentCount * requestBytes > Math.max(leastLogBytes, base.sizeBytes);
  }

  /** Uploads the entries after the position. With `heartbeatMs` there are none, and that is the segment's time. */
  async #uploadSegment(position: Position, heartbeatMs?: number): Promise<void> {
    const first = position.index + 1;
    const { chunks, last } = this.#tail.after(position.index, this.#limits.segmentBytes);
    const mark = { ...last, timeMs: heartbeatMs ?? last.timeMs };
    const name = segmentName(position.timeline.number, first, mark);
    const sizeBytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
    this.#segmentAtMs = this.#clock.nowMs();
    const record: Mark = this.#member.isLeader ? mark : { ...mark, byFollower: true };
    await this.#archive.write(position.timeline, name, [encodeRecord(record), ...chunks]);
    position.addSegment({ ...mark, name, first, sizeBytes });
    this.#tail.release(position.index);
    this.#lastUpload = name;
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
    position.skipTo(mark);
  }

  /** Brings the log up to the current state, then uploads that state in the background. */
  async #startBase(position: Position): Promise<void> {
    const outcome = this.#requests.begin();
    let state: OpenState | undefined;
    try {
      state = await openState(this.#member);
      const mark = this.#tail.markAt(state.index);
      if (mark === undefined) throw new ArchiveError('UNAVAILABLE', 'the state changed too fast to start a base');
      while (position.index < mark.index) {
        if (this.#canExtend(position)) await this.#uploadSegment(position);
        else await this.#skipTo(position, mark);
      }
      const base = { view: state.view, mark: { ...mark, timeMs: position.baseTimeMs(mark) }, outcome };
      void this.#jobs.base.run(() => this.#uploadBase(position, base));
    } catch (error) {
      outcome.reject(error);
      await state?.view.close();
      throw error;
    }
  }

  async #uploadBase(position: Position, { view, mark, outcome }: StartedBase): Promise<void> {
    const name = baseName(position.timeline.number, mark);
    const { timeline } = position;
    const setup = { address: { name, owner: timeline.id }, record: { ...mark, ...recordOf(timeline) } };
    const member = this.#member;
    let sizeBytes = 0;
    try {
      await this.#archive.writeSealed(name, async function* (secret) {
        for await (const sealed of streamOf(view, BASE_READER, { ...setup, secret })) {
          member.assertServing();
          member.budget.passed(sealed.sizeBytes - sizeBytes);
          sizeBytes = sealed.sizeBytes;
          yield sealed.pieces;
        }
      });
    } catch (error) {
      outcome.reject(error);
      throw error;
    } finally {
      await view.close();
    }
    position.setBase({ ...mark, name, sizeBytes });
    this.#counts.bases++;
    this.#counts.bytes += sizeBytes;
    this.#logger.info({ object: name, revision: mark.revision, sizeBytes }, 'archived a base');
    this.#keeper.renewFiles();
    outcome.resolve({ ...mark, timeline: position.timeline.number });
  }

  #replaceChain(flaw: Flaw): void {
    // An audit and a leader that locates its position can find the same damage.
    if (flaw.isBroken && !this.#isBroken) this.#counts.repairs++;
    this.#requests.flaw = flaw;
    this.#wake();
    this.#logger[flaw.isBroken ? 'error' : 'info']({}, `${flaw.reason}; a new base follows`);
  }
}

/** Compares what a member knew of the archive with what it finds as the leader. Pruning never removes the newest base. */
function describeLoss(known: Pick<Position, 'timeline' | 'base'>, { timeline, base }: Position): string | undefined {
  if (known.base === undefined) return undefined;
  if (known.timeline.id !== timeline.id)
    return timeline.parent === 0 ? 'the timeline has disappeared from the archive' : undefined;
  return base === undefined || base.index < known.base.index ? `${known.base.name} is missing` : undefined;
}

function notLeader(): ArchiveError {
  return new ArchiveError('UNAVAILABLE', 'only the leader takes a base');
}
