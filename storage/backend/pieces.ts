import { EMPTY_BYTES, keyBehind } from '../../base/bytes.ts';
import type { BackendRange, BackendRow, BackendView, Keyspace } from './backend.ts';
import { BACKEND_LIMITS } from './limits.ts';

/** A range, and the size of each piece of it. */
export interface Pieces extends BackendRange {
  readonly limit?: number;
  readonly maxBytes?: number;
}

/** Yields the rows of a keyspace, in order and in pieces of a bounded size. Errors: DiskError. */
export async function* piecesOf(
  view: Pick<BackendView, 'scan'>,
  space: Keyspace,
  { from: start = EMPTY_BYTES, ...rest }: Pieces = {},
): AsyncGenerator<readonly BackendRow[], void> {
  const bounds = { limit: BACKEND_LIMITS.scanRows, maxBytes: BACKEND_LIMITS.scanBytes, ...rest };
  for (let from = start; ; ) {
    const rows = await view.scan(space, { from, ...bounds });
    const last = rows.at(-1);
    if (last === undefined) return;
    from = keyBehind(last.key);
    yield rows;
  }
}
