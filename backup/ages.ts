import type { Archive, Timeline } from './archive.ts';
import { isLater } from './chains.ts';
import { type Base, folderOf, type Point, parseSegment, type Segment } from './format/names.ts';
import { ARCHIVE_LIMITS, CLOCK_LIMITS } from './limits.ts';
import { isSplit } from './split.ts';

/** A part of a log without a silence or a jump of the clock. */
interface Run {
  readonly first: Point;
  last: Segment;
}

/** A timeline with its bases, oldest first. */
export interface TimelineBases {
  readonly timeline: Timeline;
  readonly bases: readonly Base[];
}

/**
 * Measures for how long an archive has seen its cluster run since a base. A running cluster uploads all the time, so
 * a longer step between two times is a downtime or a wrong clock, and does not count. No clock can thus age a base.
 */
export class Ages {
  readonly #archive: Archive;
  /** By the id of the timeline. They are kept, so that each segment is listed once. */
  readonly #runs = new Map<string, Run[]>();

  constructor(archive: Archive) {
    this.#archive = archive;
  }

  /** Returns the function that gives the age of a base of `own`. Errors: ArchiveError. */
  async measure(own: TimelineBases, all: readonly TimelineBases[], nowMs: number): Promise<(base: Base) => number> {
    const runs = await this.#readRuns(own);
    const successors: { readonly end: Omit<Point, 'revision'> | undefined; readonly ageMs: number }[] = [];
    for (const later of all.filter(({ timeline }) => timeline.number > own.timeline.number && !isSplit(timeline))) {
      const laterRuns = await this.#readRuns(later);
      const ageMs = later.bases.reduce((most, base) => Math.max(most, runningMs(base, laterRuns, nowMs)), 0);
      successors.push({ end: later.timeline.heads?.[own.timeline.id], ageMs });
    }
    // A base is also older than each timeline that began after it.
    return (base) =>
      successors
        .filter(({ end }) => end === undefined || !isLater(base, end))
        .reduce((most, { ageMs }) => Math.max(most, ageMs), runningMs(base, runs, nowMs));
  }

  /** The same for the bases of timelines that follow each other, whose times add up. Errors: ArchiveError. */
  async measureSeries(series: readonly TimelineBases[], nowMs: number): Promise<(base: Base) => number> {
    const ages = new Map<Base, number>();
    let laterMs = 0;
    for (const own of series.toReversed()) {
      const runs = await this.#readRuns(own);
      for (const base of own.bases) ages.set(base, laterMs + runningMs(base, runs, nowMs));
      laterMs = own.bases.reduce((most, base) => Math.max(most, ages.get(base) ?? 0), laterMs);
    }
    return (base) => ages.get(base) ?? 0;
  }

  async #readRuns({ timeline, bases: [oldest] }: TimelineBases): Promise<readonly Run[]> {
    const runs = (this.#runs.get(timeline.id) ?? []).filter(({ last }) => oldest && isLater(last, oldest));
    this.#runs.set(timeline.id, runs);
    for (let after = runs.at(-1)?.last.name; ; ) {
      const page = await this.#archive.store.list(folderOf(timeline.number, 'log'), after, ARCHIVE_LIMITS.pageNames);
      for (const segment of page.flatMap(parseSegment)) {
        const run = runs.at(-1);
        if (run !== undefined && isStep(run.last.timeMs, segment.timeMs)) run.last = segment;
        else runs.push({ first: segment, last: segment });
      }
      if (page.length < ARCHIVE_LIMITS.pageNames) return runs;
      after = page.at(-1)?.name;
    }
  }
}

/** Returns the sum of the steps from a base, through the log after it, to the present. */
function runningMs(base: Base, runs: readonly Run[], nowMs: number): number {
  let totalMs = 0;
  let atMs = base.timeMs;
  for (const { first, last } of runs.filter((run) => isLater(run.last, base))) {
    const lengthMs = last.timeMs - first.timeMs;
    totalMs += isLater(first, base) ? stepMs(atMs, first.timeMs) + lengthMs : Math.min(lengthMs, last.timeMs - atMs);
    atMs = last.timeMs;
  }
  return totalMs + stepMs(atMs, nowMs);
}

/** A step back counts too, so that the uploads of members whose clocks differ cancel out. */
const isStep = (fromMs: number, toMs: number): boolean => Math.abs(toMs - fromMs) <= CLOCK_LIMITS.silenceMs;

const stepMs = (fromMs: number, toMs: number): number => (isStep(fromMs, toMs) ? toMs - fromMs : 0);
