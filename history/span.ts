import { prefixEnd } from '../base/bytes.ts';

/** A value of a key, still encrypted, and the revision that wrote it. */
export interface PastValue {
  readonly key: string;
  readonly revision: number;
  readonly value: Buffer;
}

/** A write of a key. A deletion has no value. */
export interface Change extends Omit<PastValue, 'value'> {
  readonly value: Buffer | undefined;
}

/** One key, or all keys with the prefix `key`. */
export interface KeyRange {
  readonly key: string;
  readonly rangeEnd: string;
}

export const oneKey = (key: string): KeyRange => ({ key, rangeEnd: '' });
export const keysUnder = (prefix: string): KeyRange => ({ key: prefix, rangeEnd: prefixEnd(prefix) });

/** A range of the store's history in which the state at every revision from `from` to `to` is known. */
export interface Span {
  readonly source: 'live' | 'archive';
  readonly from: number;
  readonly to: number;
  /** Yields the values at a revision, in key order. */
  read(range: KeyRange, revision: number): AsyncIterable<PastValue>;
  /** Yields the changes after `from`, oldest first. */
  changes(range: KeyRange, options?: { readonly deletionsOnly: boolean }): AsyncIterable<Change>;
  /** Returns when a revision was written, in milliseconds since 1970, if that is known. */
  timeOf(revision: number): number | undefined;
  /** Returns the store's revision at a time, if that is known. It may be below `from`. */
  revisionAt(timeMs: number): number | undefined;
}

/** A span of the archive that has not been read yet. */
export interface ArchivedSpan extends Pick<Span, 'from' | 'to'> {
  readonly fromMs: number;
  readonly toMs: number;
  /** Set if the store does not continue this span's timeline. */
  readonly isOfOtherTimeline?: boolean;
  /** Loads it, and keeps it until the signal aborts. Errors: Error whose message has no credentials. */
  open(signal: AbortSignal): Promise<Span>;
}

/** The newest span of an archive that is read without its store. It takes the place of the live history. */
export interface LastSpan extends Span, Pick<ArchivedSpan, 'toMs'> {
  readonly source: 'archive';
  /** All spans of the archive, oldest first, including this one. */
  readonly all: readonly ArchivedSpan[];
}

/** The archive of continuous backup. */
export interface PastArchive {
  /**
   * Returns the spans of a timeline, by default of the cluster's own, oldest first. They may have gaps between them.
   * Errors: as for `open`.
   */
  spans(clusterId: bigint, timeline?: number): Promise<readonly ArchivedSpan[]>;
}

/** A revision, and a span that has it. */
export interface Point {
  readonly span: Span;
  readonly revision: number;
}

/** Returns the value of one key at a point. */
export async function valueAt({ span, revision }: Point, key: string): Promise<PastValue | undefined> {
  for await (const value of span.read(oneKey(key), revision)) return value;
  return undefined;
}
