import type { StoredObject } from '../object-store.ts';

/** The names of an archive's objects. They hold all that is needed to plan a restore from a listing. */

/** A moment in a timeline: the state after the entry at `index`. */
export interface Point {
  readonly index: number;
  readonly revision: number;
  /** Milliseconds since 1970, by the clock of the member that uploaded the entry. */
  readonly timeMs: number;
}

/** The whole state at a point. */
export interface Base extends StoredObject, Point {}

/** The entries from `first` to `index`. A heartbeat has none: its `first` is `index + 1`. */
export interface Segment extends StoredObject, Point {
  readonly first: number;
}

/** Entries that are absent on purpose: they were pruned, or could not be uploaded in time. */
export interface Gap {
  readonly name: string;
  readonly first: number;
  readonly last: number;
}

/** The certificates and keys of a control plane. */
export interface FileSet extends StoredObject {
  readonly timeMs: number;
}

export const TIMELINES = 'timelines/';

const digits = (value: number, width = 16): string => String(value).padStart(width, '0');

export const timelineName = (timeline: number): string => `${TIMELINES}${digits(timeline, 8)}`;

/** Returns the prefix of all objects of a timeline but its record. */
export const rootOf = (timeline: number): string => `${digits(timeline, 8)}/`;

export function folderOf(
  timeline: number,
  kind: 'base' | 'log' | 'gap' | 'files' | 'succession' | 'left' | 'unused' | 'index',
): string {
  return `${rootOf(timeline)}${kind}/`;
}

export function baseName(timeline: number, { index, timeMs, revision }: Point): string {
  return `${folderOf(timeline, 'base')}${digits(index)}-${digits(timeMs, 13)}-${revision}`;
}

/** Returns a name that sorts just before the segments that end at `index`. A folder covers 10,000 indexes. */
export function segmentsFrom(timeline: number, index: number): string {
  return `${folderOf(timeline, 'log')}${digits(index).slice(0, -4)}/${digits(index)}`;
}

export function segmentName(timeline: number, first: number, { index, timeMs, revision }: Point): string {
  return `${segmentsFrom(timeline, index)}-${digits(timeMs, 13)}-${revision}-${first}`;
}

/** `first` is 0 for the index of a base. */
export function indexName(timeline: number, first: number, { index, timeMs, revision }: Point): string {
  return `${folderOf(timeline, 'index')}${digits(index)}-${digits(timeMs, 13)}-${revision}-${first}`;
}

export function gapName(timeline: number, first: number, last: number): string {
  return `${folderOf(timeline, 'gap')}${digits(last)}-${first}`;
}

export function filesName(timeline: number, timeMs: number): string {
  return `${folderOf(timeline, 'files')}${digits(timeMs, 13)}`;
}

/** Returns the name that follows the `listed` objects of a folder whose names are serial numbers. */
export function nextNumbered(folder: string, listed: readonly StoredObject[]): string {
  const last = listed.map(({ name }) => name.slice(folder.length)).findLast((name) => /^\d{8}$/.test(name));
  return folder + digits(Number(last ?? 0) + 1, 8);
}

/** Each of these parsers returns an empty list for a name of another form. */

export function parseTimeline({ name }: StoredObject): number[] {
  return numbersIn(name, /^timelines\/(\d{8})$/) ?? [];
}

/** Returns the number of the timeline that has the object. */
export function parseRoot({ name }: StoredObject): number[] {
  return numbersIn(name, /^(\d{8})\/(?:base|log|gap|files|succession|left|unused|index)\//) ?? [];
}

export function parseBase(object: StoredObject): Base[] {
  const [index, timeMs = 0, revision = 0] = numbersIn(object.name, /^\d{8}\/base\/(\d{16})-(\d{13})-(\d+)$/) ?? [];
  return index === undefined ? [] : [{ ...object, index, timeMs, revision }];
}

export function parseSegment(object: StoredObject): Segment[] {
  const [index, timeMs = 0, revision = 0, first = 0] =
    numbersIn(object.name, /^\d{8}\/log\/\d{12}\/(\d{16})-(\d{13})-(\d+)-(\d+)$/) ?? [];
  return index === undefined ? [] : [{ ...object, index, timeMs, revision, first }];
}

/** An index is named as a segment is. */
export function parseIndex(object: StoredObject): Segment[] {
  const [index, timeMs = 0, revision = 0, first = 0] =
    numbersIn(object.name, /^\d{8}\/index\/(\d{16})-(\d{13})-(\d+)-(\d+)$/) ?? [];
  return index === undefined ? [] : [{ ...object, index, timeMs, revision, first }];
}

export function parseGap({ name }: StoredObject): Gap[] {
  const [last, first = 0] = numbersIn(name, /^\d{8}\/gap\/(\d{16})-(\d+)$/) ?? [];
  return last === undefined ? [] : [{ name, first, last }];
}

export function parseFiles(object: StoredObject): FileSet[] {
  const [timeMs] = numbersIn(object.name, /^\d{8}\/files\/(\d{13})$/) ?? [];
  return timeMs === undefined ? [] : [{ ...object, timeMs }];
}

function numbersIn(name: string, pattern: RegExp): number[] | undefined {
  return pattern.exec(name)?.slice(1).map(Number);
}

/** Formats a point for a message. */
export function pointText({ revision, timeMs }: Point): string {
  return `revision ${revision} (${new Date(timeMs).toISOString()})`;
}
