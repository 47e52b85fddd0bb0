import { namespaces } from '../apiserver/api/core/namespace.ts';
import { ApiError, badRequest, expired, serviceUnavailable } from '../apiserver/errors.ts';
import { groupResource } from '../apiserver/registry/object-meta.ts';
import { readStoredObject } from '../apiserver/registry/stored-object.ts';
import { withKeys } from '../apiserver/scheme/pending-key.ts';
import { objectKey } from '../apiserver/store/keys.ts';
import type { ObjectStore } from '../apiserver/store/object-store.ts';
import { messageOf } from '../base/error-message.ts';
import { shell } from '../base/shell-word.ts';
import type { Clock } from '../io/interfaces.ts';
import { sleep } from '../io/timers.ts';
import { type Gap, gapsText, iso, rangesText, revisionText } from './coverage.ts';
import type { LiveSpan } from './in-store/live-span.ts';
import { PAST_LIMITS } from './limits.ts';
import type { PointReport } from './reports.ts';
import {
  type ArchivedSpan,
  type Change,
  type LastSpan,
  oneKey,
  type PastArchive,
  type PastValue,
  type Point,
  type Span,
  valueAt,
} from './span.ts';

/** The `endText` of a search that has seen everything. */
export const COMPLETE = 'the history is complete';

/** A point as a client names it. */
export type Moment = { readonly revision: number } | { readonly timeMs: number };

/** One state of a key, which lasted at least until `at`. */
export interface KeyState {
  /** Undefined if the key did not exist. */
  readonly value: PastValue | undefined;
  /** The revision that led to this state; undefined for an absence that began before the span. */
  readonly since: number | undefined;
  readonly at: Point;
  /** The state at the start of a span. The next span may repeat it. */
  readonly isEdge: boolean;
}

export interface PastParts {
  readonly store: Pick<ObjectStore, 'prefix' | 'reveal'>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly live: LiveSpan | LastSpan;
  /** The archive that precedes a store's history, if it has one. Resolves when it is this request's turn to read it. */
  readonly archive?: (() => Promise<PastArchive>) | undefined;
  readonly isFork?: boolean | undefined;
  /** The timeline of the archive that precedes the live history. Default: the cluster's own. */
  readonly timeline?: number | undefined;
}

/** The live history and the archive as one sequence of spans, for one request. Methods fail with ApiError. */
export class Past {
  readonly live: Span;
  /** The present, as of the start of the request; without a store, the end of the archive. */
  readonly now: Point;
  readonly timeline: number | undefined;
  /** Whether the caller may read the archive. */
  usesArchive = false;
  /** How long searches keep opening spans. */
  searchMs: number = PAST_LIMITS.searchMs;
  readonly #parts: PastParts;
  /** When the first search reached the archive. */
  #beganMs: number | undefined;
  #listed: Promise<readonly ArchivedSpan[]> | undefined;
  #opened: { readonly entry: ArchivedSpan; readonly span: Span } | undefined;
  /** The start of the oldest span that a search has reached, and whether a limit ended it there. */
  #searched: { readonly revision: number; readonly isCut: boolean };
  /** The gaps that searches have passed, by the revision before each. */
  readonly #gaps = new Map<number, Gap>();
  #identity: Promise<string | undefined> | undefined;
  #mayHaveTimes = true;

  constructor(parts: PastParts) {
    this.#parts = parts;
    this.live = parts.live;
    this.timeline = parts.timeline;
    this.now = { span: parts.live, revision: parts.live.to };
    this.#searched = { revision: parts.live.from, isCut: false };
  }

  /** Finds a moment, preferably in the live history. Errors: ApiError 410 with the range that exists. */
  async locate(moment: Moment): Promise<Point> {
    const { live } = this.#parts;
    const isTime = 'timeMs' in moment;
    await this.#checkTimeline();
    if (live.source === 'archive' && (isTime ? moment.timeMs > live.toMs : moment.revision > live.to))
      throw expired(`${momentText(moment)} is not in the history yet`);
    this.rejectFuture(moment);
    const revision = isTime ? live.revisionAt(moment.timeMs) : moment.revision;
    if (revision !== undefined && revision >= live.from) return { span: live, revision: Math.min(revision, live.to) };
    const archived = await this.#archived();
    const entry = archived.findLast(({ from, to, fromMs, toMs }) =>
      isTime ? fromMs <= moment.timeMs && moment.timeMs <= toMs : from <= moment.revision && moment.revision <= to,
    );
    if (entry !== undefined) {
      const span = await this.#open(entry);
      return { span, revision: isTime ? (span.revisionAt(moment.timeMs) ?? span.from) : moment.revision };
    }
    if (revision !== undefined && isTime && archived.some(({ from, to }) => from <= revision && revision <= to))
      return this.locate({ revision });
    if (live.source === 'archive')
      throw expired(`${momentText(moment)} is not in the history: ${rangesText(archived)}`);
    // The times are lost when an API server restarts, but the revisions are not.
    const advice = isTime && revision === undefined ? '; try a revision from keelson history' : '';
    const other =
      archived.length > 0 && this.timeline === undefined ? '; for a point before a restore, add --timeline' : '';
    throw expired(`${momentText(moment)} is not in the history: ${this.#rangeText(live, archived)}${advice}${other}`);
  }

  /** Errors: ApiError 400. */
  rejectFuture(moment: Moment): void {
    const latestMs = this.#parts.clock.wallMs() + PAST_LIMITS.clockSkewMs;
    if ('timeMs' in moment ? moment.timeMs > latestMs : moment.revision > this.live.to)
      throw badRequest(`${momentText(moment)} is in the future`);
  }

  /** Reports whether a point is known to be no later than a moment, or without one than the live history's start. */
  isUntil({ span, revision }: Point, moment: Moment | undefined): boolean {
    if (moment === undefined) return revision <= this.live.from;
    return revision <= ('revision' in moment ? moment.revision : (span.revisionAt(moment.timeMs) ?? 0));
  }

  /** Describes a point, or returns undefined if it is known to be no later than `since`, as for `isUntil`. */
  async reportAfter(point: Point, since: Moment | undefined): Promise<PointReport | undefined> {
    if (this.isUntil(point, since)) return undefined;
    const report = pointReport(point);
    if (report.time !== undefined || since === undefined || !('timeMs' in since)) return report;
    const timeMs = await this.#archivedTimeOf(point);
    if (timeMs === undefined) return report;
    return timeMs > since.timeMs ? { ...report, time: iso(timeMs) } : undefined;
  }

  /** The live history has no times from before the API server's start. It stays readable if the archive is not. */
  async #archivedTimeOf({ span, revision }: Point): Promise<number | undefined> {
    if (span.source !== 'live' || !this.#mayHaveTimes) return undefined;
    try {
      const entry = (await this.#archived()).findLast(({ from, to }) => from < revision && revision <= to);
      return entry && (await this.#open(entry)).timeOf(revision);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.#mayHaveTimes = false;
      return undefined;
    }
  }

  /** Yields the spans that begin at or before `start`, newest first. */
  async *spans(start: Point = this.now): AsyncGenerator<Point> {
    await this.#checkTimeline();
    yield start;
    let reached = start.span.from;
    if (reached <= 1) return;
    const archived = await this.#archived();
    for (const entry of archived.toReversed()) {
      if (entry.from >= reached) continue;
      this.#beganMs ??= this.#parts.clock.nowMs();
      const isCut = this.#parts.clock.nowMs() - this.#beganMs > this.searchMs;
      this.#searched = { revision: isCut ? reached : entry.from, isCut };
      if (isCut) return;
      if (entry.to < reached) {
        const toMs = archived.find(({ from }) => from === reached)?.fromMs;
        this.#gaps.set(entry.to, { from: entry.to, fromMs: entry.toMs, to: reached, toMs });
      }
      const span = await this.#open(entry);
      yield { span, revision: Math.min(span.to, reached) };
      reached = entry.from;
    }
  }

  /** Yields the states of a key from `start` back in time. */
  async *states(key: string, start: Point = this.now): AsyncGenerator<KeyState> {
    for await (const { span, revision: end } of this.spans(start)) {
      const { changes, isCut } = await newestChanges(span, key, end);
      let revision = end;
      for (const { value, revision: since } of changes.toReversed()) {
        yield { value: value && { key, revision: since, value }, since, at: { span, revision }, isEdge: false };
        revision = since - 1;
      }
      if (isCut) {
        this.#searched = { revision, isCut };
        return;
      }
      const value = await valueAt({ span, revision }, key);
      yield { value, since: value?.revision, at: { span, revision }, isEdge: true };
    }
  }

  /** Explains where a search that ran to its end has stopped. */
  endText(): string {
    const { revision, isCut } = this.#searched;
    if (isCut) return `the search stopped at revision ${revision}: name an earlier time`;
    if (revision <= 1 && this.limitations().length === 0) return COMPLETE;
    return `the history begins at revision ${revision}${this.#archiveHint()}`;
  }

  /** Describes the changes that the searches so far could not see: those in gaps, and after the end of an archive. */
  limitations(): readonly string[] {
    const { live } = this.#parts;
    const end = live.source === 'archive' && `the archive ends at ${revisionText(this.#lastStored(), live.toMs)}`;
    return [gapsText([...this.#gaps.values()]), end && `${end}, and later changes are unknown`].flatMap(
      (text) => text || [],
    );
  }

  /** Returns the last revision of the store or the archive. A cluster's present may follow the latter. */
  #lastStored(): number {
    const { live } = this.#parts;
    return (live.source === 'archive' ? live.all.at(-1)?.to : undefined) ?? live.to;
  }

  #archiveHint(): string {
    const { live, archive, isFork } = this.#parts;
    if (live.source === 'archive') return '';
    if (isFork) return '; a fork has no history of its source, whose archive history and diff read with --backup-url';
    if (archive === undefined) return '; the API server has no archive (--backup-url)';
    return this.usesArchive ? '' : '; reading the archive requires the verb "history"';
  }

  #rangeText({ from, to, timesSinceMs }: LiveSpan, archived: readonly ArchivedSpan[]): string {
    const times = timesSinceMs === undefined ? '' : `, with times since ${iso(timesSinceMs)}`;
    const earlier = archived.length === 0 ? this.#archiveHint() : `; ${rangesText(archived)}`;
    return `the store has revisions ${from} to ${to}${times}${earlier}`;
  }

  /** Rejects a named timeline that cannot be used, even if the live history would suffice. */
  async #checkTimeline(): Promise<void> {
    const { timeline, live } = this;
    if (timeline === undefined) return;
    const cannot = `cannot use timeline ${timeline}`;
    if (this.#parts.archive === undefined) throw badRequest(`${cannot}${this.#archiveHint()}`);
    if (!this.usesArchive) throw new ApiError(403, 'Forbidden', `${cannot}${this.#archiveHint()}`);
    const last = (await this.#archived()).at(-1);
    if (last === undefined) throw badRequest(`${cannot}; the archive has no base of it`);
    // A revision must name one state. A restore raises the store's revision above those of all earlier timelines.
    if (last.isOfOtherTimeline && last.to > live.from)
      throw badRequest(
        `${cannot}; it does not end before the store's history begins. Read it with ${shell`keelson backup drill --timeline ${timeline} --keep`}`,
      );
  }

  async #archived(): Promise<readonly ArchivedSpan[]> {
    const { archive, live } = this.#parts;
    if (live.source === 'archive') return live.all;
    if (archive === undefined || !this.usesArchive) return [];
    this.#listed ??= archive().then((source) => this.#list(source, live));
    return this.#listed;
  }

  /** The archive is a moment behind the store, which matters right after a compaction. */
  async #list(source: PastArchive, live: LiveSpan): Promise<readonly ArchivedSpan[]> {
    const { clock, signal } = this.#parts;
    const untilMs = clock.nowMs() + PAST_LIMITS.archiveLagMs;
    for (;;) {
      const spans = await source.spans(live.clusterId, this.timeline).catch(unreadable);
      const last = spans.at(-1);
      const isBehind =
        last === undefined ? this.timeline === undefined : !last.isOfOtherTimeline && last.to < live.from;
      if (!isBehind || clock.nowMs() > untilMs || signal.aborted) return spans;
      await sleep(clock, 5 * PAST_LIMITS.pollMs, signal);
    }
  }

  async #open(entry: ArchivedSpan): Promise<Span> {
    if (this.#opened?.entry === entry) return this.#opened.span;
    this.#opened = undefined;
    this.#identity ??= this.#identityAt({ span: this.live, revision: this.#lastStored() });
    const now = await this.#identity;
    const span = await entry.open(this.#parts.signal).catch(unreadable);
    // The id of a cluster derives from its flags, so an unrelated one may have had the same.
    const then = await this.#identityAt({ span, revision: span.to });
    if (then !== undefined && then !== now) unreadable('it belongs to another cluster');
    this.#opened = { entry, span };
    return span;
  }

  /** Returns the UID of the namespace `default`, which cannot be deleted; undefined if it cannot be read. */
  async #identityAt(point: Point): Promise<string | undefined> {
    const { store } = this.#parts;
    const found = await valueAt(point, objectKey(store.prefix, namespaces, '', 'default'));
    try {
      const plain = found && (await withKeys(() => store.reveal(groupResource(namespaces), found.key, found.value)));
      return plain && readStoredObject(namespaces, plain).object.metadata?.uid;
    } catch {
      return undefined;
    }
  }
}

/** Returns a key's changes until `end`, without the oldest if they are too large. */
async function newestChanges(
  span: Span,
  key: string,
  end: number,
): Promise<{ readonly changes: readonly Change[]; readonly isCut: boolean }> {
  const changes: Change[] = [];
  let sizeBytes = 0;
  let isCut = false;
  for await (const change of span.changes(oneKey(key))) {
    if (change.revision > end) break;
    changes.push(change);
    sizeBytes += change.value?.length ?? 0;
    if (sizeBytes <= PAST_LIMITS.versionBytes) continue;
    for (const { value } of changes.splice(0, changes.length >> 1)) sizeBytes -= value?.length ?? 0;
    isCut = true;
  }
  return { changes, isCut };
}

function unreadable(error: unknown): never {
  throw serviceUnavailable(`cannot read the archive: ${messageOf(error)}`);
}

const momentText = (moment: Moment): string =>
  'timeMs' in moment ? iso(moment.timeMs) : `revision ${moment.revision}`;

/** Describes a revision of a span for a response. */
export function pointReport({ span, revision }: Point): PointReport {
  const timeMs = span.timeOf(revision);
  return { revision, ...(timeMs === undefined ? {} : { time: iso(timeMs) }), source: span.source };
}
