import { utf8Text } from '../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import type { MissingRoute, RouteMonitor } from '../admission/extensions/route-monitor.ts';
import { pagesUnder } from '../store/pages.ts';
import type { Report } from '../store/server-report.ts';
import type { Candidate } from './leadership.ts';

const REPORTS = '/keelson-routes/';

/** The Services that one API server cannot reach. */
export interface RouteReport extends Candidate {
  readonly missing: readonly MissingRoute[];
}

/** Returns a server's report for `keelson status`, which exists while a route is missing. */
export function createRouteReport(server: Candidate, routes: RouteMonitor): Report {
  const text = (): string => {
    const { missing } = routes;
    return missing.length === 0 ? '' : JSON.stringify({ ...server, missing } satisfies RouteReport);
  };
  return { prefix: REPORTS, subject: 'missing routes to Pods', text };
}

/** Reads the reports of the running API servers. Errors: StoreError. */
export async function readRouteReports(kv: KvClient, call: CallOptions): Promise<readonly RouteReport[]> {
  const reports: RouteReport[] = [];
  for await (const { values } of pagesUnder(kv, REPORTS, {}, call))
    for (const { value } of values) reports.push(JSON.parse(utf8Text(value)) as RouteReport);
  return reports;
}
