import { join } from 'node:path';
import type { Disk } from '../../io/interfaces.ts';
import { frameBodyAt, frameHeaderAt } from './frame.ts';
import { WAL_LIMITS } from './limits.ts';
import { decodePrologue, PROLOGUE_BYTES, segmentName } from './prologue.ts';
import { decodeRecords } from './records.ts';

/** A segment's head is far smaller. */
const HEAD_BYTES = 16 * 1024;

/**
 * Returns the position in `sequences` from which a start must replay. A leader may have kept gigabytes of earlier
 * segments for a follower. Returns 0 after any error, which the replay then reports.
 */
export async function firstNeededSegment(disk: Disk, dir: string, sequences: readonly number[]): Promise<number> {
  if (sequences.length <= WAL_LIMITS.maxReplayedSegments) return 0;
  let marker: number | undefined;
  for (const [position, sequence] of [...sequences.entries()].reverse()) {
    const head = await readHead(disk, dir, sequence).catch(() => undefined);
    if (head === undefined) break;
    marker ??= head.marker;
    // The marker's own entry decides whether the later ones are valid, so it must be replayed.
    if (head.lastIndex < marker) return position;
  }
  return 0;
}

/** Returns the log's last index before a segment, and the snapshot marker of that time. */
async function readHead(disk: Disk, dir: string, sequence: number): Promise<{ lastIndex: number; marker: number }> {
  const path = join(dir, segmentName(sequence));
  const bytes = Buffer.alloc(HEAD_BYTES);
  const file = await disk.open(path, 'read');
  await file.readInto(0, bytes).finally(() => file.close());
  const prologue = decodePrologue(bytes, path, sequence);
  const header = frameHeaderAt(bytes, PROLOGUE_BYTES, prologue);
  const body = header && frameBodyAt(bytes, PROLOGUE_BYTES, prologue, header);
  const marker = body && decodeRecords(body)?.find((record) => record.type === 'snapshot');
  return { lastIndex: prologue.lastIndex, marker: marker?.meta.index ?? 0 };
}
