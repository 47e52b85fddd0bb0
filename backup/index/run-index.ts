import type { Archive, Timeline } from '../archive.ts';
import { ArchiveError, isUnreadable } from '../archive-error.ts';
import { decodeRecord } from '../format/records.ts';
import { buildIndex, type Source } from './build.ts';
import { countWhile, PAGE_ROWS, Page } from './page.ts';
import type { Run } from './runs.ts';

/** A write, and the place of its value. */
export interface Found {
  readonly key: string;
  readonly revision: number;
  readonly isDeletion: boolean;
  readonly source: Source;
  /** The number of the row in its source. */
  readonly row: number;
}

export interface IndexChoice {
  readonly timeline: Timeline;
  /** Whether the archive has the index. Otherwise it is built from the run's objects. */
  readonly isStored: boolean;
  /** Called with the size of each chunk that stays in memory. It may throw. */
  onBytes(sizeBytes: number): void;
}

/** The index of a run, in memory. */
export class RunIndex {
  readonly pages: readonly Page[];
  readonly sources: readonly Source[];
  /** The number of rows up to the end of each source. */
  readonly #ends: readonly number[];

  private constructor(name: string, chunks: readonly Buffer[]) {
    this.pages = chunks.slice(0, -1).map((chunk) => new Page(chunk));
    this.sources = (decodeRecord(name, chunks.at(-1), {}) as { readonly sources: readonly Source[] }).sources;
    let end = 0;
    this.#ends = this.sources.map(({ rows }) => (end += rows));
  }

  /** A damaged index is built again. Errors: those of `buildIndex`. */
  static async load(archive: Archive, run: Run, choice: IndexChoice): Promise<RunIndex> {
    const { timeline, isStored, onBytes } = choice;
    const chunks: Buffer[] = [];
    try {
      for await (const chunk of isStored ? archive.read(timeline, run.name) : buildIndex(archive, timeline, run)) {
        onBytes(chunk.length);
        chunks.push(chunk);
      }
      return new RunIndex(run.name, chunks);
    } catch (error) {
      if (isStored && isUnreadable(error)) return RunIndex.load(archive, run, { ...choice, isStored: false });
      throw error;
    }
  }

  /** Yields the writes of the keys in [start, end). Those of one key are in the order of their revisions. */
  *find(start: string, end: string): Generator<Found> {
    for (const [number, page] of this.pages.entries())
      for (const [key, i] of page.find(start, end)) {
        const row = number * PAGE_ROWS + i;
        const at = countWhile(this.#ends.length, (each) => (this.#ends[each] ?? 0) <= row);
        const source = this.sources[at];
        if (source === undefined) throw new ArchiveError('DAMAGED', 'an index has more rows than its sources');
        const found = { key, revision: page.revision(i), isDeletion: page.isDeletion(i), source };
        yield { ...found, row: row - (this.#ends[at - 1] ?? 0) };
      }
  }
}
