import { byteStringAt } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import { type RangeRequest, type RangeResponse, SortOrder, SortTarget } from '../../proto/gen/etcd.ts';
import { checkRangeRequest } from '../../proto/validate.ts';
import { parseKeyValue } from '../../storage/mvcc/key-value.ts';
import { MEMBER_LIMITS } from '../limits.ts';

/**
 * Streams a Range in pieces. Each is read with `range` after the previous one is consumed, at the revision of the
 * first. The `kvs` are disjoint and in key order; only the last piece has `header`, `more` and `count`. Unlike in etcd,
 * a sort target without an order does not sort the individual pieces.
 * Errors: those of `range`, such as COMPACTED, even between pieces; KEY_EMPTY, INVALID_SORT_OPTION; UNIMPLEMENTED for
 * sort orders and filters that need all keys at once.
 * Source: etcd 3.7, rangeStream.
 */
export async function* streamRange(
  request: RangeRequest,
  range: (piece: RangeRequest) => Promise<RangeResponse>,
): AsyncGenerator<RangeResponse, void> {
  checkStreamable(request);
  if (request.countOnly) {
    const { header, count } = await range(request);
    yield { header, kvs: [], more: false, count };
    return;
  }
  const wanted = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
  let piece = { ...request, sortTarget: SortTarget.KEY, limit: Math.min(MEMBER_LIMITS.firstPieceKeys, wanted) };
  let first: RangeResponse | undefined;
  for (let sent = 0; ; ) {
    const found = await range(piece);
    first ??= found;
    const { kvs, more } = found;
    const last = kvs.at(-1);
    const count = sent + found.count; // this piece's range starts after the keys already sent
    sent += kvs.length;
    if (last === undefined || !more || sent === wanted) {
      yield { header: first.header, kvs, more, count };
      return;
    }
    yield { header: undefined, kvs, more: false, count: 0 };
    const limit = Math.min(nextLimit(kvs.length, sizeOf(kvs)), wanted - sent);
    // This member already has the revision, so later pieces need no read barrier.
    const revision = request.revision > 0 ? request.revision : (first.header?.revision ?? 0);
    piece = { ...piece, key: `${keyOf(last)}\0`, limit, revision, serializable: true };
  }
}

function checkStreamable(request: RangeRequest): void {
  checkRangeRequest(request);
  const { sortOrder, sortTarget } = request;
  const isKeyOrder = sortOrder === SortOrder.NONE || (sortOrder === SortOrder.ASCEND && sortTarget === SortTarget.KEY);
  if (!isKeyOrder) throw new StoreError('UNIMPLEMENTED', 'RangeStream does not support custom sort orders');
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  if (minModRevision !== 0 || maxModRevision !== 0 || minCreateRevision !== 0 || maxCreateRevision !== 0) {
    throw new StoreError('UNIMPLEMENTED', 'RangeStream does not support revision filters');
  }
}

/** Adjusts the key limit so that pieces are about as large as the largest request. */
function nextLimit(limit: number, sizeBytes: number): number {
  if (sizeBytes < MEMBER_LIMITS.pieceBytes / 2) return limit * 2;
  return sizeBytes > MEMBER_LIMITS.pieceBytes * 2 ? Math.max(1, Math.floor(limit / 2)) : limit;
}

function sizeOf(kvs: readonly Uint8Array[]): number {
  return kvs.reduce((sum, { length }) => sum + length, 0);
}

function keyOf(encoded: Uint8Array): string {
  const fields = parseKeyValue(encoded);
  return fields === undefined ? '' : byteStringAt(encoded, fields.keyStart, fields.keyEnd);
}
