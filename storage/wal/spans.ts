import { join } from 'node:path';
import type { Disk } from '../../io/interfaces.ts';
import type { Entry } from '../../raft/types.ts';
import { frameBodyAt, frameBytes, frameHeaderAt } from './frame.ts';
import { WAL_LIMITS } from './limits.ts';
import { type Prologue, segmentName } from './prologue.ts';
import { decodeRecords } from './records.ts';
import { WalError } from './wal-error.ts';

/** Consecutive frames of one segment, and the entries in them that no later frame has replaced. */
export interface Span {
  readonly first: number;
  last: number;
  readonly offset: number;
  end: number;
}

interface PlacedSpan extends Span {
  readonly prologue: Prologue;
  /** The size of all earlier spans. */
  readonly bytesBefore: number;
}

/** Records where the log's entries are stored, with one span for about `spanBytes`. */
export class Spans {
  #spans: PlacedSpan[] = [];

  /** Records a frame. Its entries replace those from `first` on. */
  add(prologue: Prologue, frame: Span): void {
    const spans = this.#spans;
    const newest = spans.at(-1);
    if (newest !== undefined && continues(newest, prologue, frame)) {
      newest.last = frame.last;
      newest.end = frame.end;
      return;
    }
    while ((spans.at(-1)?.first ?? 0) >= frame.first) spans.pop();
    const previous = spans.at(-1);
    if (previous !== undefined) previous.last = Math.min(previous.last, frame.first - 1);
    spans.push({ ...frame, prologue, bytesBefore: previous === undefined ? 0 : bytesThrough(previous) });
  }

  /** Forgets the segments up to and including `sequence`. */
  release(sequence: number): void {
    this.#spans = this.#spans.filter(({ prologue }) => prologue.sequence > sequence);
  }

  /** Estimates the size on disk of the entries in (after, upTo]. */
  bytesBetween(after: number, upTo: number): number {
    return Math.ceil(this.#bytesUpTo(upTo) - this.#bytesUpTo(after));
  }

  /** Reads the entries from `from` to the end of their span. Errors: NOT_FOUND, CORRUPT, DiskError. */
  async read(disk: Disk, directory: string, from: number): Promise<readonly Entry[]> {
    const span = this.#spanAt(from);
    if (span === undefined || from > span.last) throw new WalError('NOT_FOUND', `the log has no entry ${from}`);
    const { prologue, offset, end, last } = span;
    const path = join(directory, segmentName(prologue.sequence));
    const bytes = Buffer.allocUnsafeSlow(end - offset);
    const file = await disk.open(path, 'read');
    const sizeBytes = await file.readInto(offset, bytes).finally(() => file.close());
    const entries = sizeBytes === bytes.length ? entriesOf(bytes, { prologue, offset }) : undefined;
    if (entries === undefined)
      throw new WalError('CORRUPT', `${path}: a record after byte ${offset} is damaged`, { file: path, offset });
    return entries.filter(({ index }) => index >= from && index <= last);
  }

  #spanAt(index: number): PlacedSpan | undefined {
    return this.#spans.findLast(({ first }) => first <= index);
  }

  #bytesUpTo(index: number): number {
    const span = this.#spanAt(index);
    if (span === undefined) return this.#spans[0]?.bytesBefore ?? 0;
    const share = Math.min(1, (index - span.first + 1) / (span.last - span.first + 1));
    return span.bytesBefore + share * (span.end - span.offset);
  }
}

function continues(span: PlacedSpan, prologue: Prologue, frame: Span): boolean {
  const isNext = span.prologue.sequence === prologue.sequence && frame.first === span.last + 1;
  return isNext && frame.end - span.offset <= WAL_LIMITS.spanBytes;
}

function bytesThrough({ bytesBefore, offset, end }: PlacedSpan): number {
  return bytesBefore + end - offset;
}

/** Returns the entries in whole frames that were read at `offset`, or undefined if one is damaged. */
function entriesOf(bytes: Buffer, place: { prologue: Prologue; offset: number }): readonly Entry[] | undefined {
  const entries: Entry[] = [];
  const { prologue, offset } = place;
  for (let at = 0; at < bytes.length; ) {
    const header = frameHeaderAt(bytes, at, prologue, offset);
    const body = header && frameBodyAt(bytes, at, prologue, header, offset);
    const records = body && decodeRecords(body);
    if (header === undefined || records === undefined) return undefined;
    for (const record of records) if (record.type === 'entry') entries.push(record.entry);
    at += frameBytes(header);
  }
  return entries;
}
