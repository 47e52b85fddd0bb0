import { Prng } from '../../base/prng.ts';
import { StoreError, type StoreErrorCode } from '../../base/store-error.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { WorkloadCount } from '../kubernetes/workload.ts';
import { CLUSTER_LIMITS } from './limits.ts';

/** Errors that no client may ever get, whatever happens to the cluster. */
const NEVER: ReadonlySet<StoreErrorCode> = new Set(['CORRUPT', 'UNIMPLEMENTED', 'KEY_EMPTY', 'DUPLICATE_KEY']);

/** Errors that guarantee that the call had no effect. */
const REFUSED: ReadonlySet<StoreErrorCode> = new Set(['NO_SPACE', 'TOO_MANY_REQUESTS']);

/** How a call ended. `refused`: it certainly had no effect; `unknown`: it may have had one. */
export type Outcome<T> =
  | { readonly type: 'answered'; readonly value: T; readonly startMs: number; readonly endMs: number }
  | { readonly type: 'refused' | 'unknown'; readonly startMs: number };

let lastStampMs = 0;

/** Returns a strictly increasing monotonic timestamp, so that no call appears to begin and end at the same moment. */
export function stampMs(): number {
  lastStampMs = Math.max(performance.now(), lastStampMs + 1e-6);
  return lastStampMs;
}

/** Counts the outcomes of one workload's calls. */
export class Tally {
  operations = 0;
  acknowledged = 0;
  unknown = 0;
  /** How often each error was returned. */
  readonly errors = new Map<string, number>();
  readonly violations: string[] = [];

  count(): WorkloadCount {
    return { operations: this.operations, acknowledged: this.acknowledged, unknown: this.unknown };
  }
}

/**
 * One client, with its own connections to every member and its own random source. It rotates through the reachable
 * members.
 */
export class ChaosClient {
  readonly id: number;
  readonly prng: Prng;
  readonly kv: KvClient;
  readonly #tally: Tally;

  constructor(options: { readonly id: number; readonly seed: number; readonly urls: readonly string[]; tally: Tally }) {
    const { id, seed, urls, tally } = options;
    const first = id % urls.length;
    this.id = id;
    this.prng = new Prng(seed * 7919 + id);
    this.kv = connectKvClient({ endpoints: [...urls.slice(first), ...urls.slice(0, first)] });
    this.#tally = tally;
  }

  /** Makes one call; `act` must pass the options on, so that nothing is waited for forever. */
  async call<T>(act: (kv: KvClient, options: { readonly timeoutMs: number }) => Promise<T>): Promise<Outcome<T>> {
    const tally = this.#tally;
    const startMs = stampMs();
    tally.operations++;
    try {
      const value = await act(this.kv, { timeoutMs: CLUSTER_LIMITS.callTimeoutMs });
      tally.acknowledged++;
      return { type: 'answered', value, startMs, endMs: stampMs() };
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      tally.errors.set(error.code, (tally.errors.get(error.code) ?? 0) + 1);
      if (NEVER.has(error.code)) tally.violations.push(`client ${this.id} received ${error.code}: ${error.message}`);
      if (REFUSED.has(error.code)) return { type: 'refused', startMs };
      tally.unknown++;
      return { type: 'unknown', startMs };
    }
  }

  close(): Promise<void> {
    return this.kv.close();
  }
}
