import type { Archive, Timeline } from '../archive.ts';
import { isDamage } from '../archive-error.ts';
import { chainsOf, headOf } from '../chains.ts';
import type { Base, Segment } from '../format/names.ts';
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
  /** The total size of the segments since `base`. */
  logBytes = 0;
  #segments: Segment[] = [];

  constructor(timeline: Timeline) {
    this.timeline = timeline;
  }

  get segmentCount(): number {
    return this.#segments.length;
  }

  /**
   * Lists the objects that were added since the last call. Returns the mark of the newest one, or undefined if there is
   * none or it is damaged. Errors: ArchiveError.
   */
  async refresh(archive: Archive): Promise<Mark | undefined> {
    const base = (await archive.bases(this.timeline)).at(-1);
    const from = Math.max(base?.index ?? 0, this.#segments.at(-1)?.index ?? 0);
    const added = await archive.segments(this.timeline, from);
    this.#segments = [...this.#segments.filter(({ index }) => index < from), ...added];
    const head = headOf({ bases: base === undefined ? [] : [base], segments: this.#segments });
    this.index = head?.index ?? 0;
    this.timeMs = head?.timeMs ?? 0;
    this.setBase(base);
    const mark = head && (await firstMark(archive, this.timeline, head.name));
    if (mark === undefined) this.isWhole = false;
    return mark;
  }

  addSegment(segment: Segment): void {
    this.#segments.push(segment);
    this.logBytes += segment.sizeBytes;
    this.index = segment.index;
    this.timeMs = segment.timeMs;
  }

  /** Records a gap that ends at `index`. */
  skipTo(index: number): void {
    this.index = index;
    this.isWhole = false;
  }

  setBase(base: Base | undefined): void {
    this.base = base;
    this.#segments = this.#segments.filter(({ index }) => index >= (base?.index ?? 0));
    this.logBytes = this.#segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    this.isWhole = base !== undefined && this.reach >= this.index;
  }

  /** The last index that can be restored from `base`; 0 without a base. */
  get reach(): number {
    return this.base === undefined
      ? 0
      : (chainsOf({ bases: [this.base], segments: this.#segments })[0]?.end.index ?? 0);
  }
}

async function firstMark(archive: Archive, timeline: Timeline, name: string): Promise<Mark | undefined> {
  try {
    for await (const chunk of archive.read(timeline, name)) return decodeRecord(name, chunk, MARK_FIELDS);
  } catch (error) {
    if (!isDamage(error)) throw error;
  }
  return undefined;
}
