import { StoreError } from '../../../../base/store-error.ts';
import type { KvClient, WatchStream } from '../../../../etcd-client/kv-client.ts';
import { sleep } from '../../../../io/timers.ts';
import type { World } from '../../world.ts';
import type { Host } from '../server.ts';
import { replaceMethods } from '../unsure-store.ts';

/** The longest delay of a watch, and the longest time for which a link keeps its delays. */
export const MAX_LAG_MS = 3_000;
/** The longest time that a stalled transaction takes to reach the store. */
export const MAX_STALL_MS = 25_000;
const STALL_SHARE = 0.02;

/**
 * Returns the link of an API server to the store. While the host is faulty, the link has phases in which requests,
 * responses or some of the watches are late.
 */
export function laggingStore(kv: KvClient, host: Host): KvClient {
  const { prng, clock } = host;
  const requestMs = phases(host, () => (prng.chance(0.1) ? prng.unit() * 500 : 0));
  const responseMs = phases(host, () => (prng.chance(0.15) ? prng.unit() * 500 : 0));
  const allWatchesMs = phases(host, () => (prng.chance(0.2) ? prng.unit() * MAX_LAG_MS : 0));
  const wait = async (delayMs: number): Promise<void> => (delayMs > 0 ? sleep(clock, delayMs) : undefined);
  const late = async <T>(send: () => Promise<T>): Promise<T> => {
    await wait(requestMs());
    return send().finally(() => wait(responseMs()));
  };
  const lagging = (stream: WatchStream): WatchStream => {
    const ownMs = phases(host, () => (prng.chance(0.25) ? prng.unit() * MAX_LAG_MS : 0));
    const next = () => stream.next().finally(() => wait(Math.max(ownMs(), allWatchesMs())));
    return replaceMethods(stream, { next });
  };
  return replaceMethods(kv, {
    range: (request, options) => late(() => kv.range(request, options)),
    txn: (request, options) => late(() => kv.txn(request, options)),
    watch: (options) => lagging(kv.watch(options)),
  });
}

/**
 * Returns a link on which some transactions stall while the host is faulty. Such a transaction still reaches the store
 * after its sender has given up or has been killed.
 */
export function stallingStore(kv: KvClient, { prng, clock, isFaulty }: Host, world: World): KvClient {
  const txn: KvClient['txn'] = (request, options) => {
    if (!isFaulty() || !prng.chance(STALL_SHARE)) return kv.txn(request, options);
    return new Promise((resolve, reject) => {
      clock.after(options?.timeoutMs ?? MAX_STALL_MS, () => reject(new StoreError('DEADLINE_EXCEEDED')));
      world.clock.after(prng.unit() ** 2 * MAX_STALL_MS, () => {
        // The sender's clock stands still when its process does.
        void world
          .someMember(prng)
          ?.run.client.txn(request)
          .then(
            (response) => clock.after(0, () => resolve(response)),
            (error: unknown) => clock.after(0, () => reject(error)),
          );
      });
    });
  };
  return replaceMethods(kv, { txn });
}

/** Returns a delay that is drawn again from time to time, and is 0 once the faults are healed. */
function phases({ prng, clock, isFaulty }: Host, draw: () => number): () => number {
  let [delayMs, untilMs] = [0, 0];
  return () => {
    if (clock.nowMs() >= untilMs) [delayMs, untilMs] = [draw(), clock.nowMs() + prng.unit() * MAX_LAG_MS];
    return isFaulty() ? delayMs : 0;
  };
}
