import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { type ObjectStore, rangeOf } from '../store/object-store.ts';

/**
 * Reads the store's revision at an interval until `signal` aborts, so that the times of other servers' writes are known
 * too. A failed read only leaves a gap.
 */
export async function keepSampling(
  { kv, prefix, times }: ObjectStore,
  { clock, intervalMs, signal }: { readonly clock: Clock; readonly intervalMs: number; readonly signal: AbortSignal },
): Promise<void> {
  const request = rangeOf({ key: `${prefix}\0`, countOnly: true, serializable: true });
  for (await sleep(clock, intervalMs, signal); !signal.aborted; await sleep(clock, intervalMs, signal)) {
    const response = await kv
      .range(request, { timeoutMs: STORE_LIMITS.attemptTimeoutMs, signal })
      .catch(() => undefined);
    times.add(response?.header?.revision ?? 0, clock.wallMs());
  }
}
