import { dirname, join } from 'node:path';
import { compareBytes } from '../../base/bytes.ts';
import { crc32c } from '../../base/crc32c.ts';
import type { Disk } from '../../io/interfaces.ts';
import { firstNeededSegment } from './first-needed.ts';
import { segmentName, sequenceOf, WAL_FORMAT_VERSION } from './prologue.ts';
import { readSegment, type SegmentContent } from './reader.ts';
import { NO_SNAPSHOT, NO_STATE, Replay } from './replay.ts';
import { prepareSegmentFile, Segment, type SegmentOptions, startSegment, successorOf } from './segment.ts';
import { type SealedSegment, SegmentedWal, segmentOptions, type WalOptions } from './segmented-wal.ts';
import { Spans } from './spans.ts';
import type { Wal, WalContent } from './wal.ts';
import { corrupt, WalError } from './wal-error.ts';

const ZEROS = new Uint8Array(64 * 1024);

/** Reports whether `dir` contains a log. Returns false if the directory does not exist. */
export async function walExists(disk: Disk, dir: string): Promise<boolean> {
  return (await disk.exists(dir)) && (await sequencesIn(disk, dir)).length > 0;
}

/**
 * Creates a log in `dir`, creating the directory if necessary. `metadata` identifies the member and is returned by
 * openWal. The log is durable when this resolves; an earlier crash leaves no log. Errors: EXISTS, DiskError.
 */
export async function createWal(disk: Disk, dir: string, metadata: Uint8Array, options: WalOptions = {}): Promise<Wal> {
  if (await walExists(disk, dir)) throw new WalError('EXISTS', `${dir} has a log already`, { file: dir });
  await disk.makeDirectory(dir);
  const sizes = segmentOptions(options);
  const empty = { entries: [], sealed: [], spans: new Spans(), isFresh: true };
  const state = { ...empty, metadata, hardState: NO_STATE, snapshot: NO_SNAPSHOT };
  const prologue = { version: WAL_FORMAT_VERSION, sequence: 1, salt: crc32c(metadata), lastIndex: 0 };
  const file = await prepareSegmentFile(disk, dir, sizes);
  const segment = await startSegment(disk, dir, file, {
    prologue,
    head: { metadata, hardState: NO_STATE },
    options: sizes,
  });
  await disk.syncDirectory(dirname(dir));
  return new SegmentedWal(disk, dir, segment, state, options);
}

/**
 * Reads the log in `dir`, zeroes a torn tail, and opens it for appending.
 * Errors: NOT_FOUND; CORRUPT, with nothing changed, if durable data is damaged or missing; FORMAT; DiskError.
 */
export async function openWal(
  disk: Disk,
  dir: string,
  options: WalOptions = {},
): Promise<{ wal: Wal; content: WalContent }> {
  const sequences = (await disk.exists(dir)) ? await sequencesIn(disk, dir) : [];
  if (sequences.length === 0) throw new WalError('NOT_FOUND', `${dir} has no log`, { file: dir });
  // If a process was killed between renaming a segment and syncing the directory, a later power failure could undo the
  // rename and lose everything acknowledged from that segment since.
  await disk.syncDirectory(dir);
  const { replay, sealed, spans, last } = await replaySegments(disk, dir, sequences);
  const { metadata, hardState, snapshot, entries } = replay;
  const segment = await reopen(disk, last, segmentOptions(options));
  const state = { metadata, hardState, snapshot, entries, sealed, spans, isFresh: last.content.isFresh };
  const repairedBytes = Math.max(0, last.content.tornEndBytes - last.content.endBytes);
  const content = { metadata, hardState, snapshot, entries, repairedBytes };
  if (!last.content.isSealed) return { wal: new SegmentedWal(disk, dir, segment, state, options), content };
  const next = await startAfter(disk, dir, segment, { replay, options });
  sealed.push({ sequence: segment.prologue.sequence, maxIndex: segment.maxIndex });
  return { wal: new SegmentedWal(disk, dir, next, { ...state, isFresh: true }, options), content };
}

interface LastSegment {
  readonly content: SegmentContent;
  readonly path: string;
  readonly maxIndex: number;
}

async function replaySegments(
  disk: Disk,
  dir: string,
  sequences: readonly number[],
): Promise<{ replay: Replay; sealed: SealedSegment[]; spans: Spans; last: LastSegment }> {
  const replay = new Replay();
  const spans = new Spans();
  const first = await firstNeededSegment(disk, dir, sequences);
  const sealed: SealedSegment[] = sequences.slice(0, first).map((sequence) => ({ sequence, maxIndex: 0 }));
  let last: LastSegment | undefined;
  let expected = sequences[first];
  for (const sequence of sequences.slice(first)) {
    const path = join(dir, segmentName(sequence));
    if (sequence !== expected) throw corrupt(join(dir, segmentName(expected ?? 0)), 0, 'this segment is missing');
    const bytes = asBuffer(await disk.readFile(path));
    const content = readSegment(bytes, path, { sequence, isLast: sequence === sequences.at(-1) });
    if (content.tornEndBytes > content.endBytes) await assertSame(disk, path, bytes);
    if (last !== undefined) sealed.push({ sequence: sequence - 1, maxIndex: last.maxIndex });
    last = { content, path, maxIndex: replay.add(content, path) };
    for (const frame of content.frames) spans.add(content.prologue, frame);
    expected = sequence + 1;
  }
  if (last === undefined) throw new WalError('NOT_FOUND', `${dir} has no log`, { file: dir });
  replay.finish(last.path);
  return { replay, sealed, spans, last };
}

/**
 * Rereads a segment before its torn tail is discarded for good. A bit that flipped during the read looks like a torn
 * write but may hide acknowledged data. Errors: CORRUPT, with nothing changed, if the two reads differ.
 */
async function assertSame(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  const again = await disk.readFile(path);
  if (compareBytes(bytes, again) === 0) return;
  const advice = 'Nothing was changed: start again, and replace the disk if the error persists.';
  throw new WalError('CORRUPT', `${path}: two reads of it differ, this disk cannot be trusted. ${advice}`, {
    file: path,
  });
}

async function sequencesIn(disk: Disk, dir: string): Promise<readonly number[]> {
  const sequences = (await disk.list(dir)).map(sequenceOf).filter((sequence) => sequence !== undefined);
  return sequences.sort((a, b) => a - b);
}

/**
 * Opens the last segment for writing and syncs it. Its contents count as durable from now on, but may have been written
 * by a process that was killed before it synced them.
 */
async function reopen(disk: Disk, last: LastSegment, options: SegmentOptions): Promise<Segment> {
  const { content, path, maxIndex } = last;
  const { prologue, endBytes, tornEndBytes } = content;
  const file = await disk.open(path, 'write', { durableWrites: true });
  // Zero the torn write, so that it cannot become valid again when the log grows up to it.
  for (let at = endBytes; at < tornEndBytes; at += ZEROS.length) {
    await file.write(at, [ZEROS.subarray(0, Math.min(ZEROS.length, tornEndBytes - at))]);
  }
  await file.sync();
  return new Segment(file, { path, prologue, endBytes, maxIndex, allocatedBytes: await file.size(), options });
}

/** Starts a new segment if the previous process sealed the last one but exited before creating its successor. */
async function startAfter(
  disk: Disk,
  dir: string,
  last: Segment,
  log: { readonly replay: Replay; readonly options: WalOptions },
): Promise<Segment> {
  const options = segmentOptions(log.options);
  const { metadata, snapshot, hardState, lastIndex } = log.replay;
  await last.close();
  const file = await prepareSegmentFile(disk, dir, options);
  const prologue = successorOf(last.prologue, { endBytes: last.endBytes, lastIndex });
  return startSegment(disk, dir, file, { prologue, head: { metadata, snapshot, hardState }, options });
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
