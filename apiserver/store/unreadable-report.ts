import { bytesOf, utf8Text } from '../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import { STORE_LIMITS } from './limits.ts';
import { pagesUnder } from './pages.ts';
import { keepPublishing, type ReporterOptions } from './server-report.ts';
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

/** Keeps this server's report current until `signal` aborts. */
export const keepReporting = (
  options: ReporterOptions & { readonly unreadable: () => readonly Unreadable[] },
): Promise<void> =>
  keepPublishing(
    { prefix: REPORTS, subject: 'unreadable objects', text: () => reportText(options.unreadable()) },
    options,
  );

function reportText(all: readonly Unreadable[]): string {
  if (all.length === 0) return '';
  const objects = all
    .slice(0, STORE_LIMITS.reportedObjects)
    .map(({ key, reason, fault }) => ({ key: utf8Text(bytesOf(key)), reason, fault }));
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
