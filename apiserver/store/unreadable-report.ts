import { bytesOf, utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { STORE_LIMITS } from './limits.ts';
import { pagesUnder } from './pages.ts';
import type { Unreadable } from './unreadable.ts';

/**
 * An API server that cannot read some objects reports that in the store, where `keelson status` finds it without API
 * credentials or encryption keys. The report exists only while there is something to report, and ends with its lease.
 */
const REPORTS = '/keelson-unreadable/';

export interface UnreadableReport {
  readonly count: number;
  /** The first of them, with their keys as strings. */
  readonly objects: readonly Unreadable[];
}

export interface ReporterOptions {
  readonly kv: KvClient;
  readonly clock: Clock;
  /** The identity of this API server. */
  readonly identity: string;
  readonly unreadable: () => readonly Unreadable[];
  readonly signal: AbortSignal;
  readonly onFailure: (what: string, error: unknown) => void;
}

/** Keeps this server's report current until `signal` aborts. */
export async function keepReporting(options: ReporterOptions): Promise<void> {
  const { kv, clock, identity, signal } = options;
  const call = { timeoutMs: STORE_LIMITS.callTimeoutMs, signal };
  let published: { readonly lease: bigint; readonly text: string } | undefined;
  let failure = '';
  for (;;) {
    await sleep(clock, STORE_LIMITS.reportIntervalMs, signal);
    if (signal.aborted) return;
    try {
      const text = reportText(options.unreadable());
      if (published?.text === text && (await kv.leaseKeepAlive(published.lease, call)).TTL > 0) continue;
      const outdated = published?.lease;
      published = undefined;
      if (text !== '') {
        const { ID: lease } = await kv.leaseGrant({ ID: 0n, TTL: STORE_LIMITS.reportTtlSeconds }, call);
        await kv.put({ ...EMPTY_PUT_REQUEST, key: REPORTS + identity, value: utf8Bytes(text), lease }, call);
        published = { lease, text };
      }
      // If this fails, the lease has expired or soon will.
      if (outdated !== undefined) await kv.leaseRevoke({ ID: outdated }, call).catch(() => undefined);
    } catch (error) {
      if (!signal.aborted && failure !== String(error)) options.onFailure('reporting unreadable objects', error);
      failure = String(error);
    }
  }
}

function reportText(all: readonly Unreadable[]): string {
  if (all.length === 0) return '';
  const objects = all
    .slice(0, STORE_LIMITS.reportedObjects)
    .map(({ key, reason }) => ({ key: utf8Text(bytesOf(key)), reason }));
  return JSON.stringify({ count: all.length, objects } satisfies UnreadableReport);
}

/** Returns the objects that the running API servers have reported, each once. Errors: StoreError. */
export async function readReports(kv: KvClient, call: CallOptions): Promise<UnreadableReport> {
  const objects = new Map<string, Unreadable>();
  let count = 0;
  for await (const { values } of pagesUnder(kv, REPORTS, {}, call)) {
    for (const { value } of values) {
      const report = JSON.parse(utf8Text(value)) as UnreadableReport;
      count = Math.max(count, report.count);
      for (const object of report.objects) objects.set(object.key, object);
    }
  }
  return { count: Math.max(count, objects.size), objects: [...objects.values()] };
}
