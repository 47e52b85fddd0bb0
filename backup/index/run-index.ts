import type { Archive, Timeline } from '../archive.ts';
import { ArchiveError } from '../archive-error.ts';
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
  /** Called with the size of each page that stays in memory. It may throw. */
  onBytes(sizeBytes: number): void;
}

/** The index of a run, in memory. */
export class RunIndex {
  readonly pages: readonly Page[];
  readonly sources: readonly Source[];
  /** The bounds of the run, which the index may exceed. */
  readonly #afterRevision: number;
  readonly #lastRevision: number;
  /** The number of rows up to the end of each source. */
  readonly #ends: readonly number[];

  private constructor(run: Run, pages: readonly Page[], sources: readonly Source[]) {
    this.#afterRevision = run.after === run.last ? 0 : run.after.revision;
    this.#lastRevision = run.last.revision;
    this.pages = pages;
    this.sources = sources;
    let end = 0;
    this.#ends = this.sources.map(({ rows }) => (end += rows));
  }

  /** Reads an index, or builds one that is not stored. Errors: those of `buildIndex`. */
  static async load(archive: Archive, run: Run, { timeline, onBytes }: IndexChoice): Promise<RunIndex> {
    const pages: Page[] = [];
    let last: Buffer | undefined;
    for await (const chunk of run.isStored ? archive.read(timeline, run.name) : buildIndex(archive, timeline, run)) {
      const page = last && new Page(last);
      if (page !== undefined) pages.push(page);
      onBytes(page?.sizeBytes ?? 0);
      last = chunk;
    }
    return new RunIndex(run, pages, (decodeRecord(run.name, last, {}) as Pick<RunIndex, 'sources'>).sources);
  }

  /** Yields the writes of the keys in [start, end). Those of one key are in the order of their revisions. */
  *find(start: string, end: string): Generator<Found> {
    for (const [number, page] of this.pages.entries())
      for (const [key, i] of page.find(start, end)) {
        const revision = page.revision(i);
        if (revision <= this.#afterRevision || revision > this.#lastRevision) continue;
        const row = number * PAGE_ROWS + i;
        const at = countWhile(this.#ends.length, (each) => (this.#ends[each] ?? 0) <= row);
        const source = this.sources[at];
        if (source === undefined) throw new ArchiveError('DAMAGED', 'an index has more rows than its sources');
        const found = { key, revision, isDeletion: page.isDeletion(i), source };
        yield { ...found, row: row - (this.#ends[at - 1] ?? 0) };
      }
  }
}
