import type { BackendRow, ViewReader } from '../../storage/backend/backend.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { type CompactedRows, type HashBounds, RowHash } from '../../storage/mvcc/row-hash.ts';

/** The compacted rows of the next piece, or the hash after the last piece. */
type HashStep = CompactedRows | number;

/** Computes HashKV. Only the index knows which compacted rows count, so each request has that for the last response. */
export const HASH_KV_READER: ViewReader<HashBounds, readonly boolean[], HashStep> = {
  module: import.meta.url,
  name: 'HASH_KV_READER',
  start: (view, bounds) => {
    const hash = new RowHash(bounds);
    const pieces = piecesOf(view, 'revision', { to: encodeRevisionKey(bounds.revision + 1, 0, false) });
    let held: readonly BackendRow[] = [];
    return async (kept) => {
      hash.add(held, kept);
      for (let next = await pieces.next(); next.done !== true; next = await pieces.next()) {
        held = next.value;
        const compacted = hash.compactedOf(held);
        if (compacted.keys.length > 0) return compacted;
        hash.add(held, []);
      }
      return hash.value;
    };
  },
};
