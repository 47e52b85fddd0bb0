import { keyBehind } from '../../base/bytes.ts';
import type { BackendRow, BackendView, Keyspace } from './backend.ts';
import { BACKEND_LIMITS } from './limits.ts';

const BOUNDS = { limit: BACKEND_LIMITS.scanRows, maxBytes: BACKEND_LIMITS.scanBytes } as const;

/** Yields the rows of a keyspace from `start` on, in order and in pieces of a bounded size. Errors: DiskError. */
export async function* piecesOf(
  view: BackendView,
  space: Keyspace,
  start: Uint8Array = new Uint8Array(0),
): AsyncGenerator<readonly BackendRow[], void> {
  for (let from = start; ; ) {
    const rows = await view.scan(space, { from, ...BOUNDS });
    const last = rows.at(-1);
    if (last === undefined) return;
    yield rows;
    from = keyBehind(last.key);
  }
}
