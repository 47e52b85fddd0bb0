import { StoreError } from '../../base/store-error.ts';
import type { RangeRequest } from '../../proto/gen/etcd.ts';
import { MEMBER_LIMITS, MEMORY_LIMITS } from '../limits.ts';
import { ValuesDoNotFit } from './planned-reads.ts';

/**
 * Returns a page with fewer keys than one that has failed for lack of memory, or undefined if that would not help.
 * kube-apiserver never asks for a shorter page, but it follows `more`. A request without a limit is never shortened.
 * `bytesOf` estimates a response, but knows only the sizes of the newest revision.
 */
export function shorterPage(
  request: RangeRequest,
  error: unknown,
  bytesOf: (request: RangeRequest) => number,
): RangeRequest | undefined {
  if (!(error instanceof StoreError) || request.limit <= 1 || request.rangeEnd === '') return undefined;
  if (error.code !== 'RESPONSE_TOO_LARGE' && error.code !== 'TOO_MANY_REQUESTS') return undefined;
  const failedBytes = bytesOf(request);
  const wasUnderestimated = error instanceof ValuesDoNotFit;
  // A small page has failed because the member is busy.
  if (error.code === 'TOO_MANY_REQUESTS' && failedBytes < MEMBER_LIMITS.pieceBytes && !wasUnderestimated)
    return undefined;
  const maxBytes = Math.min(failedBytes / 2, MEMORY_LIMITS.shortPageBytes);
  let page = { ...request, limit: Math.floor(request.limit / 2) };
  while (page.limit > 1 && bytesOf(page) > maxBytes) page = { ...page, limit: Math.floor(page.limit / 2) };
  // A sort by value reads all values, whatever its limit.
  return bytesOf(page) < failedBytes || wasUnderestimated ? page : undefined;
}
