import type { BackendRange, BackendRow } from '../../storage/backend/backend.ts';
import { streamReader } from '../../storage/backend/frozen.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';

/** A piece of revisions whose checksums are correct. */
interface Verified {
  readonly bytes: number;
  readonly lastKey: Uint8Array;
  /** Empty unless the caller has asked for them. */
  readonly rows: readonly BackendRow[];
}

/** Reads a range of revisions, which verifies them. */
export const SCRUB_READER = streamReader(
  { module: import.meta.url, name: 'SCRUB_READER' },
  async function* (view, { withRows, ...range }: BackendRange & { readonly withRows: boolean }) {
    for await (const rows of piecesOf(view, 'revision', range)) {
      const bytes = rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      const lastKey = Uint8Array.from((rows.at(-1) as BackendRow).key);
      yield { bytes, lastKey, rows: withRows ? rows : [] } satisfies Verified;
    }
  },
);
