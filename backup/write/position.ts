import { type Archive, firstOf, type Timeline } from '../archive.ts';
import { isUnreadable } from '../archive-error.ts';
import { chainsOf, headOf, isLater } from '../chains.ts';
import type { Base, Point, Segment } from '../format/names.ts';
import { decodeRecord, MARK_FIELDS, type Mark } from '../format/records.ts';

/** A member's knowledge of the newest part of its timeline: the last base and the segments since. */
export class Position {
  readonly timeline: Timeline;
  base: Base | undefined;
  /** The newest index that needs no upload, because it is in an object or a recorded gap. */
  index = 0;
  /** The time of the newest object. */
  timeMs = 0;
  /** Whether the log from `base` on is complete up to `index`. If not, a new base is needed. */
  isWhole = false;
  /** The total size of the segments since `base`. The sizes of this member's own uploads are before compression. */
  logBytes = 0;
  /** The result of the last `refresh` or `advanceTo`. */
  head: Mark | undefined;
  #segments: Segment[] = [];

  constructor(timeline: Timeline) {
    this.timeline = timeline;
  }

  get segmentCount(): number {
    return this.#segments.length;
  }

  /** The segments that a restore from `base` reads. */
  get needed(): readonly Segment[] {
    return this.#segments.filter(({ first, index }) => first <= index && index > (this.base?.index ?? 0));
  }

  /**
   * Lists the objects that were added since the last call. Returns the mark of the newest one, or undefined if there is
   * none or it is damaged. With `knownBase`, only the log is listed. Errors: ArchiveError.
   */
  async refresh(archive: Archive, knownBase?: Base): Promise<Mark | undefined> {
    const base = knownBase ?? (await archive.bases(this.timeline)).at(-1);
    const from = Math.max(base?.index ?? 0, this.#segments.at(-1)?.index ?? 0);
    const added = await archive.segments(this.timeline, from);
    this.#segments = [...this.#segments.filter(({ index }) => index < from), ...added];
    const head = headOf({ bases: base === undefined ? [] : [base], segments: this.#segments });
    this.index = head?.index ?? 0;
    this.timeMs = head?.timeMs ?? 0;
    this.setBase(base?.name === this.base?.name ? this.base : base);
    const mark = head && (await firstMark(archive, this.timeline, head.name));
    if (mark === undefined) this.isWhole = false;
    this.head = mark;
    return mark;
  }

  /** Moves to an upload for whose chain the leader vouches. The next `refresh` lists the segments before it. */
  advanceTo(head: Mark): void {
    this.head = head;
    this.index = head.index;
    this.timeMs = head.timeMs;
  }

  addSegment(segment: Segment): void {
    this.#segments.push(segment);
    this.logBytes += segment.sizeBytes;
    this.index = segment.index;
    this.timeMs = segment.timeMs;
  }

  /** Records a gap that ends at a point. */
  skipTo({ index, timeMs }: Point): void {
    this.index = index;
    this.timeMs = timeMs;
    this.isWhole = false;
  }

  setBase(base: Base | undefined): void {
    this.base = base;
    this.#segments = this.#segments.filter((segment) => base === undefined || isLater(segment, base));
    this.logBytes = this.#segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    this.isWhole = base !== undefined && this.reach >= this.index;
  }

  /** Returns the time for a base at `point`: the last at which the store had that state, and new among the bases. */
  baseTimeMs({ index, timeMs }: Point): number {
    const taken = this.base?.index === index ? this.base.timeMs : 0;
    return Math.max(this.index === index ? this.timeMs : timeMs, taken + 1);
  }

  /** The last index that can be restored from `base`; 0 without a base. */
  get reach(): number {
    return this.base === undefined
      ? 0
      : (chainsOf({ bases: [this.base], segments: this.#segments })[0]?.end.index ?? 0);
  }
}

/** Returns the mark of an object, or undefined if it is missing or damaged. Errors: ArchiveError. */
export async function firstMark(archive: Archive, timeline: Timeline, name: string): Promise<Mark | undefined> {
  try {
    return decodeRecord(name, await firstOf(archive.read(timeline, name)), MARK_FIELDS);
  } catch (error) {
    // The keys opened the timeline, so another member wrote this object with a key that is gone or still to come.
    if (isUnreadable(error)) return undefined;
    throw error;
  }
}
