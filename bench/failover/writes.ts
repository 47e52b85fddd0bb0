import { setTimeout as pause } from 'node:timers/promises';
import { leaderOf, type Store } from '../../test/kit/etcd.ts';

const WRITE_EVERY_MS = 10;
/** The observation period, which is longer than two election timeouts. */
const OBSERVE_MS = 3500;
const WRITE_TIMEOUT_MS = 4000;
/** Time for a restarted member to reconnect and catch up. */
const SETTLE_MS = 1500;

export interface Outage {
  /** The longest time without an acknowledged write. */
  readonly gapMs: number;
  readonly sent: number;
  /** Writes that failed or timed out. */
  readonly failed: number;
}

/** Sends `signal` to the leader while a client writes to a follower, then restarts the former leader. */
export async function measureOutage(store: Store, signal: NodeJS.Signals): Promise<Outage> {
  await pause(SETTLE_MS);
  const leader = await leaderOf(store);
  const url = store.clientUrls[(leader + 1) % store.clientUrls.length];
  const stopWrites = startWrites(() => put(`${url}/v3/kv/put`), WRITE_EVERY_MS);
  await pause(300);
  store.processes[leader]?.child.kill(signal);
  await pause(OBSERVE_MS);
  const outage = await stopWrites();
  await store.restart(leader);
  return outage;
}

/**
 * Calls `write`, which reports whether it succeeded, until the returned function is called. It is an open loop: a write
 * that hangs does not delay the next one.
 */
export function startWrites(write: () => Promise<boolean>, everyMs: number): () => Promise<Outage> {
  const writes: Promise<number | undefined>[] = [];
  const timer = setInterval(() => writes.push(write().then((ok) => (ok ? performance.now() : undefined))), everyMs);
  return async () => {
    clearInterval(timer);
    const endMs = performance.now();
    const acknowledged = (await Promise.all(writes)).filter((atMs) => atMs !== undefined);
    const moments = [...acknowledged, endMs].sort((a, b) => a - b);
    return {
      gapMs: Math.max(...moments.map((atMs, i) => atMs - (moments[i - 1] ?? atMs))),
      sent: writes.length,
      failed: writes.length - acknowledged.length,
    };
  };
}

async function put(url: string): Promise<boolean> {
  try {
    const body = '{"key":"YQ==","value":"YQ=="}';
    const response = await fetch(url, { method: 'POST', body, signal: AbortSignal.timeout(WRITE_TIMEOUT_MS) });
    await response.arrayBuffer();
    return response.ok;
  } catch {
    return false;
  }
}
