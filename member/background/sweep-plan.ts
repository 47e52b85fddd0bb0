import { EMPTY_BYTES, keyBehind } from '../../base/bytes.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { PackedBackend } from '../../storage/backend/packed.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { decodeRevisionKey, encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { MEMBER_LIMITS } from '../limits.ts';

/** A backend, and the machine whose rows it has. */
export interface SweptState {
  readonly backend: PackedBackend;
  readonly machine: Machine;
}

/** Adjacent extents of the revisions. The sizes are estimates, before compression. */
export interface Piece {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  readonly storedBytes: number;
  /** The values that no revision needs any longer. */
  readonly deadBytes: number;
  readonly tombstoneBytes: number;
  /** Whether it still has the space of deleted rows, as after a crash during a sweep. */
  readonly hasGarbage: boolean;
}

/** Returns the synced extents that have revisions up to `through`, without reading them. Errors: DiskError. */
export async function surveyExtents({ backend, machine }: SweptState, through: number, clock: Clock): Promise<Piece[]> {
  const end = encodeRevisionKey(through + 1, 0, false);
  const all = backend.extents();
  const ends = all.map(({ last }) => decodeRevisionKey(last) ?? { main: 0, sub: 0 });
  const count = ends.findIndex(({ main }) => main > through) + 1 || ends.length;
  const counting = machine.keptBytes(ends.slice(0, count), through);
  let step = counting.next();
  for (; !step.done; step = counting.next()) await clock.turn();
  const kept = step.value;
  return all.slice(0, count).map(({ last, hasGarbage }, i) => {
    const previous = all[i - 1]?.last;
    const range = { from: previous === undefined ? EMPTY_BYTES : keyBehind(previous), to: keyBehind(last) };
    const size = backend.packKeys.sizeOf(range.from, range.to);
    const compacted = (ends[i]?.main ?? 0) > through ? backend.packKeys.sizeOf(range.from, end) : size;
    return {
      ...range,
      storedBytes: size.valueBytes + size.tombstoneBytes,
      deadBytes: Math.max(0, compacted.valueBytes - (kept[i] ?? 0)),
      tombstoneBytes: compacted.tombstoneBytes,
      hasGarbage,
    };
  });
}

/**
 * Returns the extents in which enough is dead to justify rewriting the rest, so that a sweep costs in proportion to
 * what it frees. Tombstones can go only after all earlier dead rows, so many of them justify a sweep of all extents.
 */
export function worthSweeping(extents: readonly Piece[]): readonly Piece[] {
  const { minReclaimBytes, minReclaimShare, minTombstoneShare, smallExtentBytes } = MEMBER_LIMITS;
  const sum = (pieces: readonly Piece[], of: 'storedBytes' | 'deadBytes' | 'tombstoneBytes'): number =>
    pieces.reduce((bytes, piece) => bytes + piece[of], 0);
  if (sum(extents, 'tombstoneBytes') >= Math.max(minReclaimBytes, minTombstoneShare * sum(extents, 'storedBytes')))
    return extents;
  const isWorth = (piece: Piece | undefined): boolean =>
    piece !== undefined && piece.deadBytes >= minReclaimShare * piece.storedBytes;
  if (sum(extents.filter(isWorth), 'deadBytes') < minReclaimBytes) return extents.filter((piece) => piece.hasGarbage);
  // A small extent joins its predecessor, so that small files do not accumulate.
  let isChosen = false;
  return extents.filter((piece) => {
    isChosen = piece.hasGarbage || isWorth(piece) || (isChosen && piece.storedBytes < smallExtentBytes);
    return isChosen;
  });
}

/** Returns two adjacent pieces as one. */
export function joined(first: Piece, second: Piece): Piece {
  return {
    from: first.from,
    to: second.to,
    storedBytes: first.storedBytes + second.storedBytes,
    deadBytes: first.deadBytes + second.deadBytes,
    tombstoneBytes: first.tombstoneBytes + second.tombstoneBytes,
    hasGarbage: first.hasGarbage || second.hasGarbage,
  };
}
