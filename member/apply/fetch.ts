import { allocateBytes } from '../../base/bytes.ts';
import type { RevisionPair } from '../../storage/machine/machine.ts';
import { MEMORY_LIMITS } from '../limits.ts';
import type { BackendWriter } from './backend-writer.ts';

export interface FetchOptions {
  /** The compact revision at which the machine named the rows. By default it has just named them. */
  readonly plannedAt?: number;
  /** Called with each piece that was read. An error ends the fetch. */
  readonly onPiece?: (revisions: readonly RevisionPair[], values: readonly Uint8Array[]) => void;
}

/**
 * Reads the rows that the machine has named. It reads them in pieces, because each brings its whole pack into
 * memory. Errors: see BackendWriter.readRevisions; those of `onPiece`.
 */
export async function fetchRevisions(
  writer: BackendWriter,
  revisions: readonly RevisionPair[],
  { plannedAt = writer.machine.compactRevision, onPiece }: FetchOptions = {},
): Promise<readonly Uint8Array[]> {
  const values: Uint8Array[] = [];
  while (values.length < revisions.length) {
    const piece = revisions.slice(
      values.length,
      endOfPiece(revisions, values.length, writer.machine.largestValueBytes),
    );
    const rows = (await writer.readRevisions(piece, plannedAt)).map(detached);
    onPiece?.(piece, rows);
    for (const row of rows) values.push(row);
  }
  return values;
}

/** Returns the index at which one fetch that begins at `start` ends. A row of unknown size counts as `largestBytes`. */
function endOfPiece(revisions: readonly RevisionPair[], start: number, largestBytes: number): number {
  const last = Math.min(revisions.length, start + MEMORY_LIMITS.fetchRows);
  let end = start;
  for (let bytes = 0; end < last && bytes < MEMORY_LIMITS.fetchBytes; end++)
    bytes += revisions[end]?.sizeBytes ?? largestBytes;
  return end;
}

/** Returns a row that does not keep the rest of its pack in memory. */
function detached(row: Uint8Array): Uint8Array {
  if (2 * row.length > row.buffer.byteLength) return row;
  const copy = allocateBytes(row.length);
  copy.set(row);
  return copy;
}
