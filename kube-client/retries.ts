import { type HttpResponse, NoResponse } from './connections.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';

/**
 * Returns the delay after which a request is sent again, or undefined if its outcome is final. Source: client-go
 * rest/with_retry.go. Unlike there, a write that may have taken effect is not repeated, and a read is also repeated after
 * a 429 without Retry-After, as proxies send it.
 */
export function retryDelayMs(
  outcome: HttpResponse | NoResponse,
  { isHarmless }: { readonly isHarmless: boolean },
): number | undefined {
  const { retryMs, maxRetryMs } = KUBE_CLIENT_LIMITS;
  if (outcome instanceof NoResponse)
    return isHarmless && ['ECONNRESET', 'EPIPE'].includes(outcome.code) ? retryMs : undefined;
  const {
    status,
    headers: { 'retry-after': seconds = '' },
  } = outcome;
  if (!/^\d+$/.test(seconds)) return status === 429 && isHarmless ? retryMs : undefined;
  return status === 429 || (status >= 500 && isHarmless) ? Math.min(Number(seconds) * 1000, maxRetryMs) : undefined;
}
