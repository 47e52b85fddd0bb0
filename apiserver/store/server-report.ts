import { utf8Bytes } from '../../base/bytes.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { STORE_LIMITS } from './limits.ts';

/** The prefixes of all reports. */
export const REPORT_PREFIXES = [
  '/keelson-controllers/',
  '/keelson-controller-pauses/',
  '/keelson-routes/',
  '/keelson-unreadable/',
] as const;

/** A problem that an API server publishes in the store for `keelson status`. */
export interface Report {
  /** The key is this prefix and the server's identity. */
  readonly prefix: (typeof REPORT_PREFIXES)[number];
  readonly subject: string;
  /** Returns '' while there is nothing to report. */
  readonly text: () => string;
}

export interface ReporterOptions {
  readonly kv: KvClient;
  readonly clock: Clock;
  /** The identity of this API server. */
  readonly identity: string;
  readonly signal: AbortSignal;
  readonly onFailure: (what: string, error: unknown) => void;
}

/** Keeps this server's report current until `signal` aborts. The report ends with its lease. */
export async function keepPublishing(report: Report, options: ReporterOptions): Promise<void> {
  const { kv, clock, identity, signal } = options;
  const call = { timeoutMs: STORE_LIMITS.callTimeoutMs, signal };
  let published: { readonly lease: bigint; readonly text: string } | undefined;
  let failure = '';
  for (;;) {
    await sleep(clock, STORE_LIMITS.reportIntervalMs, signal);
    if (signal.aborted) return;
    try {
      const text = report.text();
      if (published?.text === text && (await kv.leaseKeepAlive(published.lease, call)).TTL > 0) continue;
      const outdated = published?.lease;
      published = undefined;
      if (text !== '') {
        const { ID: lease } = await kv.leaseGrant({ ID: 0n, TTL: STORE_LIMITS.reportTtlSeconds }, call);
        await kv.put({ ...EMPTY_PUT_REQUEST, key: report.prefix + identity, value: utf8Bytes(text), lease }, call);
        published = { lease, text };
      }
      // If this fails, the lease has expired or soon will.
      if (outdated !== undefined) await kv.leaseRevoke({ ID: outdated }, call).catch(() => undefined);
    } catch (error) {
      if (!signal.aborted && failure !== String(error)) options.onFailure(`reporting ${report.subject}`, error);
      failure = String(error);
    }
  }
}
