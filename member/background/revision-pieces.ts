import type { Backend } from '../../storage/backend/backend.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';

/** The precision of a piece's end, as a share of its size. It keeps the number of estimates low. */
const TOLERANCE = 0.25;

/**
 * Divides the revisions below `end` into `count` pieces of similar stored size, and returns the end of each. Equal
 * spans would not do: after a raise of the revision, nearly all of them are empty. `pause` is called before each
 * estimate. Errors: DiskError.
 */
export async function divideRevisions(
  backend: Pick<Backend, 'storedBytes'>,
  { end, count, pause }: { readonly end: number; readonly count: number; readonly pause: () => Promise<void> },
): Promise<readonly number[]> {
  if (count <= 1) return [end];
  const bytesBelow = async (revision: number): Promise<number> => {
    await pause();
    return backend.storedBytes('revision', { to: encodeRevisionKey(revision, 0, false) });
  };
  const pieceBytes = (await bytesBelow(end)) / count;
  const ends: number[] = [];
  for (let i = 1; i < count; i++) {
    let low = ends.at(-1) ?? 0;
    let high = end;
    while (high - low > 1) {
      const middle = low + Math.floor((high - low) / 2);
      const excessBytes = (await bytesBelow(middle)) - i * pieceBytes;
      if (excessBytes <= TOLERANCE * pieceBytes) low = middle;
      if (excessBytes >= -TOLERANCE * pieceBytes) high = middle;
    }
    ends.push(high);
  }
  return [...new Set([...ends, end])];
}
