import type { BackendView } from '../../storage/backend/backend.ts';
import { streamReader } from '../../storage/backend/frozen.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';
import { RESTORE_ORDER } from '../../storage/machine/machine.ts';
import { INLINE_CODEC } from '../format/codec.ts';
import { type Address, type Secret, seal } from '../format/envelope.ts';
import { encodeRecord, encodeRows } from '../format/records.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';

export interface BaseSetup {
  readonly address: Address;
  readonly secret: Secret | undefined;
  /** The first chunk of the base. */
  readonly record: object;
}

/** Yields the stored form of a base. `sizeBytes` is the size of all content so far, before its compression. */
export const BASE_READER = streamReader(
  { module: import.meta.url, name: 'BASE_READER' },
  async function* (view, { address, secret, record }: BaseSetup) {
    let sizeBytes = 0;
    async function* counted(): AsyncGenerator<Buffer, void> {
      for await (const chunk of baseChunks(view, record)) {
        sizeBytes += chunk.length;
        yield chunk;
      }
    }
    for await (const pieces of seal(address, counted(), { secret, codec: INLINE_CODEC })) yield { pieces, sizeBytes };
  },
);

/** Yields the content of a base. */
export async function* baseChunks(view: BackendView, record: object): AsyncGenerator<Buffer, void> {
  const bounds = { limit: ARCHIVE_LIMITS.batchRows, maxBytes: ARCHIVE_LIMITS.batchBytes };
  yield encodeRecord(record);
  for (const space of RESTORE_ORDER)
    for await (const rows of piecesOf(view, space, bounds)) yield encodeRows(space, rows);
}
