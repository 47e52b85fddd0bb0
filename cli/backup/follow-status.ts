import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { MIRROR_LIMITS } from '../../backup/limits.ts';
import { type ArchiverStatus, archiverMetrics, METRIC_PREFIX } from '../../backup/write/status.ts';
import { REQUESTS } from '../../history/archive/requests.ts';
import type { FollowParts } from '../../history/follow/follower.ts';
import { limitRequestWait } from '../../io/request-wait.ts';
import { metricsText } from '../../server/member/metrics.ts';
import { addressesOf, assertCanListen } from '../../server/process/preflight.ts';

/** The metric that `keelson backup follow` adds to the archiver's. */
export const SOURCE_METRIC = {
  name: `${METRIC_PREFIX}source_reachable`,
  help: 'Whether the followed store or cluster answered the last linearizable request.',
  type: 'gauge',
} as const;

/** The status while no archiver runs. */
export const NO_ARCHIVER: ArchiverStatus = {
  isLeader: true,
  timeline: 0,
  timelineId: undefined,
  keyId: '',
  lacksKey: false,
  revision: 0,
  lagMs: 0,
  tailBytes: 0,
  isFailing: false,
  isBroken: false,
  isConflict: false,
  isShared: true,
  segments: 0,
  bases: 0,
  bytes: 0,
  gaps: 0,
  failures: 0,
  repairs: 0,
};

/** Returns the reason why the backup is unhealthy, if it is. */
export function problemOf(parts: FollowParts): string | undefined {
  const { source, archiver, recorder } = parts;
  const { isConflict, revision, lagMs } = statusOf(parts);
  if (source.failure !== undefined) return `cannot follow ${source.name}: ${source.failure}`;
  if (archiver?.failure !== undefined) return `cannot use the archive: ${archiver.failure}`;
  if (recorder?.failure !== undefined) return `cannot record ${recorder.failure}`;
  if (isConflict) return 'another process has started a later timeline in this archive';
  if (revision === 0) return 'the copy is not in the archive yet';
  return lagMs > MIRROR_LIMITS.healthyLagMs ? `the archive is ${Math.round(lagMs / 1000)} s behind` : undefined;
}

/** Serves /metrics and /health on each URL, and returns the function that stops that. Errors: UsageError. */
export async function serveStatus(urls: readonly string[], parts: FollowParts): Promise<() => void> {
  const addresses = addressesOf('listen-metrics-urls', urls);
  await assertCanListen(addresses);
  const servers = addresses.map(({ host, port }) =>
    createServer(({ url = '' }, response) => respond(response, url.split('?')[0], parts))
      .setTimeout(MIRROR_LIMITS.httpIdleMs)
      .listen(port, host),
  );
  for (const server of servers) limitRequestWait(server, MIRROR_LIMITS.httpIdleMs);
  await Promise.all(servers.map((server) => once(server, 'listening')));
  return () => {
    for (const server of servers) server.close().closeAllConnections();
  };
}

function respond(response: ServerResponse, path: string | undefined, parts: FollowParts): void {
  const send = (status: number, type: string, body: string): void =>
    void response.writeHead(status, { 'Content-Type': type }).end(body);
  if (path === '/metrics') send(200, 'text/plain; version=0.0.4; charset=utf-8', metricsOf(parts));
  else if (path === '/health') {
    const reason = problemOf(parts) ?? '';
    send(reason === '' ? 200 : 503, 'application/json', JSON.stringify({ health: String(reason === ''), reason }));
  } else send(404, 'text/plain; charset=utf-8', '404 page not found\n');
}

function metricsOf(parts: FollowParts): string {
  const value = Number(parts.source.isReachable);
  return metricsText([...archiverMetrics(statusOf(parts), REQUESTS), { ...SOURCE_METRIC, value }]);
}

/** Returns the archiver's status, with the failures and the lag of the copy included. */
function statusOf({ source, archiver, recorder }: FollowParts): ArchiverStatus {
  const status = archiver?.status() ?? NO_ARCHIVER;
  const isFailing = status.isFailing || (source.failure ?? recorder?.failure) !== undefined;
  return { ...status, isFailing, lagMs: Math.max(status.lagMs, source.lagMs) };
}
