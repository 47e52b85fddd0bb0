import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { STORE_LIMITS } from './limits.ts';
import { type ObjectStore, rangeOf } from './object-store.ts';
import type { QuorumMonitor } from './quorum-monitor.ts';

interface SamplingOptions {
  readonly clock: Clock;
  readonly intervalMs: number;
  /** A recent probe saves the read. */
  readonly quorum?: Pick<QuorumMonitor, 'latest'> | undefined;
  readonly signal: AbortSignal;
}

/**
 * Reads the store's revision at an interval until `signal` aborts, so that the times of other servers' writes are known
 * too. A failed read only leaves a gap.
 */
export async function keepSampling(
  { kv, prefix, times }: ObjectStore,
  { clock, intervalMs, quorum, signal }: SamplingOptions,
): Promise<void> {
  const request = rangeOf({ key: `${prefix}\0`, countOnly: true, serializable: true });
  for (await sleep(clock, intervalMs, signal); !signal.aborted; await sleep(clock, intervalMs, signal)) {
    const probe = quorum?.latest;
    if (probe !== undefined && Math.abs(clock.wallMs() - probe.wallMs) < intervalMs) {
      times.add(probe.revision, probe.wallMs);
      continue;
    }
    const response = await kv
      .range(request, { timeoutMs: STORE_LIMITS.attemptTimeoutMs, signal })
      .catch(() => undefined);
    times.add(response?.header?.revision ?? 0, clock.wallMs());
  }
}
