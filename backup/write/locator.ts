import type { Logger } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import type { Member } from '../../member/member.ts';
import type { Archive, Timeline, TimelineWriter } from '../archive.ts';
import { ArchiveError, NEEDS_KEY } from '../archive-error.ts';
import { isLater } from '../chains.ts';
import { type Base, parseSegment, rootOf } from '../format/names.ts';
import { isSameState, type Mark } from '../format/records.ts';
import { type ArchiverLimits, CLOCK_LIMITS } from '../limits.ts';
import { isSplit } from '../split.ts';
import { clusterOf, originOf, restoredToOf } from './member-state.ts';
import { firstMark, Position } from './position.ts';
import type { Tail } from './tail.ts';

/** The result of a leader's periodic check of its timeline. */
export interface Audit {
  /** `gone`: another timeline has its number. `forked`: a copy of this cluster writes to it too. */
  readonly finding: 'whole' | 'broken' | 'gone' | 'forked';
  /** The timeline as it is listed now. */
  readonly fresh: Position;
}

interface LocatorParts {
  readonly archive: Archive;
  readonly tail: Tail;
  readonly cluster: string | undefined;
  readonly writer: (() => TimelineWriter | undefined) | undefined;
  readonly needsKey: boolean;
  readonly logger: Logger;
  readonly limits: ArchiverLimits;
  /** Aborts when the archiver closes. */
  readonly signal: AbortSignal;
}

/** Finds the timeline that a member's history belongs to. Methods fail with ArchiveError or StoreError. */
export class Locator {
  /** Whether another cluster had started a later timeline at the same URL, when the timelines were last listed. */
  isSuperseded = false;
  /** Whether, at the last audit, another cluster had recently written to an earlier timeline. */
  hasRival = false;
  readonly #member: Member;
  readonly #archive: Archive;
  readonly #tail: Tail;
  readonly #cluster: string | undefined;
  readonly #parts: LocatorParts;
  /** The last index seen in each earlier timeline, from which it is listed. */
  readonly #rivalIndexes = new Map<string, number>();
  #position: Position | undefined;
  /** The id of a timeline that has another history than this member. */
  #forked: string | undefined;
  /** The audits since this member began to lead, and what the last one has found. */
  #audits = 0;
  #audited: { readonly timelines: readonly Timeline[]; readonly base: Base | undefined } | undefined;

  constructor(member: Member, parts: LocatorParts) {
    this.#parts = parts;
    this.#cluster = parts.cluster;
    this.#member = member;
    this.#archive = parts.archive;
    this.#tail = parts.tail;
  }

  /** Reports whether a timeline is of the generation that the member has now. */
  isOfGeneration({ generation }: Timeline): boolean {
    return generation === this.#parts.writer?.()?.id;
  }

  /** Returns the position that a leader continues from, in a new timeline if necessary. */
  async asLeader(): Promise<Position> {
    this.#audits = 0;
    const position = await this.#continueOrClaim();
    if (position.timeline.isReplaceable === true && position.index === 0) await this.#confirm(position.timeline);
    return position;
  }

  /**
   * Waits until every rival that also found the timeline's number unused has written its record. The last record wins,
   * and the other clusters write nothing. Source: Fischer's mutual exclusion, in Lamport 1987.
   */
  async #confirm({ id, number }: Timeline): Promise<void> {
    const { logger, limits, signal } = this.#parts;
    const { claimMs } = limits;
    logger.warn(
      { waitMs: claimMs },
      'the object store ignores conditional writes; waiting before using a new timeline',
    );
    await sleep(this.#member.io.clock, claimMs, signal);
    if (signal.aborted || !(await this.#archive.timelines()).some((timeline) => timeline.id === id))
      throw new ArchiveError('UNAVAILABLE', `the claim of timeline ${number} did not last`);
  }

  async #continueOrClaim(): Promise<Position> {
    const { raftTerm } = this.#member.header();
    // The generation may begin in entries that a new leader has not applied yet.
    if (this.#parts.writer !== undefined) await this.#member.readBarrier(this.#member.deadline());
    const writer = this.#parts.writer?.();
    const { cluster, timelines, own } = await this.#list();
    if (own !== undefined && own.id !== this.#forked) {
      const position = this.#positionIn(own);
      if (!(await this.#contradicts(await position.refresh(this.#archive)))) return position;
    }
    if (timelines.length === 0 && this.#parts.needsKey) throw new ArchiveError('KEY', NEEDS_KEY);
    const origin = await originOf(this.#member);
    const parent =
      own ??
      timelines.find(({ id }) => id === writer?.parent) ??
      timelines.findLast((timeline) => timeline.cluster === cluster) ??
      timelines.find(({ id }) => id === origin) ??
      timelines.findLast(({ id }) => writer?.related?.includes(id));
    const readable = timelines.filter(({ id }) => id !== '');
    const newest = readable.at(-1);
    // Accepting a stranger would make its data the latest backup, for example after a start on empty disks.
    if (newest !== undefined && parent === undefined) throw taken(newest);
    await this.#member.readBarrier(this.#member.deadline());
    // To a deposed leader or a closed archiver, the uploads of its successor can look like another history.
    if (this.#parts.signal.aborted || this.#member.header().raftTerm !== raftTerm)
      throw new ArchiveError('UNAVAILABLE', 'another archiver has taken over');
    const claimed = await this.#archive.claim({
      number: (timelines.at(-1)?.number ?? 0) + 1,
      cluster,
      generation: writer?.id,
      createdMs: Math.floor(this.#member.io.clock.wallMs()),
      parent: parent?.number ?? 0,
      heads: await this.#readHeads(readable),
      restoredTo: await restoredToOf(this.#member),
    });
    if (claimed.cluster !== cluster) throw taken(claimed);
    if (claimed.generation !== writer?.id)
      throw new ArchiveError('UNAVAILABLE', `another generation has just begun timeline ${claimed.number}`);
    this.isSuperseded = false;
    const position = this.#positionIn(claimed);
    await position.refresh(this.#archive);
    return position;
  }

  async #readHeads(timelines: readonly Timeline[]): Promise<Timeline['heads']> {
    const heads: Record<string, { readonly index: number; readonly timeMs: number }> = {};
    for (const timeline of timelines) {
      const { index = 0, timeMs = 0 } = (await this.#archive.head(timeline)) ?? {};
      heads[timeline.id] = { index, timeMs };
    }
    return heads;
  }

  /** Returns the position of the cluster's timeline, or undefined if there is none that fits this member's history. */
  async asFollower(): Promise<Position | undefined> {
    const { own } = await this.#list();
    if (own === undefined) return undefined;
    const position = this.#positionIn(own);
    const head = await position.refresh(this.#archive);
    return head === undefined || this.#differs(head) ? undefined : position;
  }

  /**
   * Advances a follower to the segment that its leader names, with one read. The result is `unknown` if the leader
   * names no new segment.
   */
  async followLeader(position: Position): Promise<'found' | 'missing' | 'unknown'> {
    if (!position.isWhole || !this.isOfGeneration(position.timeline)) return 'unknown';
    const answer = await this.#member
      .ask(this.#member.leader, { case: 'memberStatus', memberStatus: {} }, this.#parts.limits.askMs)
      .catch(() => undefined);
    const name = answer?.case === 'memberStatus' ? answer.memberStatus.lastUpload : '';
    if (!name.startsWith(rootOf(position.timeline.number))) return 'unknown';
    if (!parseSegment({ name, sizeBytes: 0 }).some((segment) => isLater(segment, position))) return 'unknown';
    const head = await firstMark(this.#archive, position.timeline, name);
    if (head === undefined || this.#differs(head)) return 'missing';
    position.advanceTo(head);
    return 'found';
  }

  /** Lists a chain afresh and checks that it can be restored up to `index`, which was uploaded before the call. */
  async audit({ timeline, index, base }: Position): Promise<Audit> {
    const { auditsPerListing, auditsPerRival, scrubBytes } = this.#parts.limits;
    const round = this.#audits++;
    const last = round % auditsPerListing > 0 && (await this.#hasSameTimelines(timeline)) ? this.#audited : undefined;
    const { timelines } = last ?? (await this.#list(timeline));
    const listed = timelines.find(({ number }) => number === timeline.number);
    const fresh = new Position(timeline);
    if (listed !== undefined && ![timeline.id, ''].includes(listed.id)) return { finding: 'gone', fresh };
    if (last === undefined && (listed === undefined || listed.fault !== undefined)) await this.#archive.renew(timeline);
    // The scrubber reads a small base in every round, which shows more than a listing.
    const isScrubbed = last?.base !== undefined && last.base.name === base?.name && last.base.sizeBytes <= scrubBytes;
    if (await this.#contradicts(await fresh.refresh(this.#archive, isScrubbed ? last.base : undefined))) {
      this.#forked = timeline.id;
      return { finding: 'forked', fresh };
    }
    this.#audited = { timelines, base: fresh.base };
    // A replaced cluster is most likely to run right after the restore, and it reports the conflict itself.
    const isYoung = this.#member.io.clock.wallMs() - timeline.createdMs < CLOCK_LIMITS.overMs;
    if (isYoung || this.hasRival || round % auditsPerRival === 0)
      this.hasRival = await this.#findRival(timeline, timelines);
    return { finding: fresh.reach >= index ? 'whole' : 'broken', fresh };
  }

  /** Reports whether the member's timeline and the later ones are those of the last audit, without a listing. */
  async #hasSameTimelines(own: Timeline): Promise<boolean> {
    const known = [own, ...(this.#audited?.timelines.filter(({ number }) => number > own.number) ?? [])];
    for (const { number, id } of known) if ((await this.#archive.recordedId(number)) !== id) return false;
    return (await this.#archive.recordedId((known.at(-1) ?? own).number + 1)) === undefined;
  }

  /** Reports whether another cluster has continued an earlier timeline, so that no point is the latest. */
  async #findRival({ heads = {}, cluster }: Timeline, timelines: readonly Timeline[]): Promise<boolean> {
    const recentMs = this.#member.io.clock.wallMs() - CLOCK_LIMITS.overMs;
    for (const earlier of timelines.filter((each) => each.cluster !== cluster || !this.isOfGeneration(each))) {
      const ended = heads[earlier.id];
      const last =
        ended && (await this.#archive.segments(earlier, this.#rivalIndexes.get(earlier.id) ?? ended.index)).at(-1);
      if (ended === undefined || last === undefined) continue;
      this.#rivalIndexes.set(earlier.id, last.index);
      if (isLater(last, ended) && last.timeMs > recentMs) return true;
    }
    return false;
  }

  /** Lists the timelines, and finds the newest one of this cluster, which the member writes unless it names another. */
  async #list(
    written?: Timeline,
  ): Promise<{ cluster: string; timelines: readonly Timeline[]; own: Timeline | undefined }> {
    const [cluster, timelines] = await Promise.all([
      this.#cluster ?? clusterOf(this.#member),
      this.#archive.timelines(),
    ]);
    const own = timelines.findLast((timeline) => timeline.cluster === cluster && this.isOfGeneration(timeline));
    const later = timelines.find((each) => !isSplit(each) && each.number > (written ?? own ?? each).number);
    if (later !== undefined && !this.isSuperseded)
      this.#parts.logger.error(
        { timeline: later.number },
        'another cluster has started a later timeline in this archive; stop this cluster if a restore has replaced it, or else see keelson backup remove',
      );
    this.isSuperseded = later !== undefined;
    return { cluster, timelines, own };
  }

  #positionIn(timeline: Timeline): Position {
    if (this.#position?.timeline.id !== timeline.id) this.#position = new Position(timeline);
    return this.#position;
  }

  /** Reports whether an archived mark proves that the timeline has another history than this member. */
  async #contradicts(head: Mark | undefined): Promise<boolean> {
    if (head === undefined) return false;
    // After the barrier, this member has applied every entry that its own cluster can have uploaded.
    if (head.index > this.#tail.last.index) await this.#member.readBarrier(this.#member.deadline());
    return head.index > this.#tail.last.index || this.#differs(head);
  }

  #differs(head: Mark): boolean {
    const { start } = this.#tail;
    if (head.index < start.index) return head.term > start.term || head.revision > start.revision;
    const own = this.#tail.markAt(head.index);
    return own !== undefined && !isSameState(own, head);
  }
}

function taken({ cluster, number }: Timeline): ArchiveError {
  return new ArchiveError(
    'FOREIGN',
    `the archive belongs to another cluster (${cluster}, timeline ${number}), and this cluster was not restored from it: give each cluster its own --backup-url`,
  );
}
