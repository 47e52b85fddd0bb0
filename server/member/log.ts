import type { MemberOptions } from '../../config/member/options.ts';
import type { MemberEvent } from '../../member/observer.ts';
import type { EtcdServer } from '../../rpc/server.ts';
import type { Logger } from '../process/log.ts';
import { Refusals } from './refusals.ts';

const WARNINGS: ReadonlySet<string> = new Set([
  'authFailed',
  'failed',
  'forgotten',
  'waitingForFounders',
  'fenced',
  'hashesDiffer',
  'rebuildDelayed',
  'rebuilt',
  'snapshotRefused',
  'catchUpAbandoned',
  'steppedDown',
  'diskFull',
  'shortage',
  'wrongClock',
  'memoryLow',
  'memoryBusy',
  'checkpointFailed',
  'spaceNotReclaimed',
  'slowWrite',
  'slowRead',
  'slowDisk',
  'slowProcess',
  'removed',
  'peerSeceded',
  'peerCannotConnect',
  'cannotConnectToPeer',
  'snapshotFailed',
  'repaired',
  'alarm',
]);

/** Returns a function that logs a member's events. */
export function eventLog(logger: Logger, nowMs = Date.now): (event: MemberEvent) => void {
  const refusals = new Refusals(logger, nowMs);
  return (event) => {
    if (event.type === 'refused') refusals.log(event.remote, event.reason);
    else logEvent(logger, event);
  };
}

/** Logs one event. The 64-bit IDs are printed in hexadecimal, as in etcdctl. */
function logEvent(logger: Logger, event: MemberEvent): void {
  const { type, ...details } = event;
  if (type === 'published' || type === 'stopped') return; // logReady and the exit log these in more detail
  const fields = Object.fromEntries(
    Object.entries(details).map(([key, value]) => [key, typeof value === 'bigint' ? value.toString(16) : value]),
  );
  const isLost =
    (event.type === 'disconnected' && event.wasConnected) || (event.type === 'silentPeers' && event.peers.length > 0);
  if (isLost || WARNINGS.has(type)) logger.warn(fields, type);
  // The endpoint of each API server leaves a lease to expire every few seconds.
  else if (type === 'leasesExpired') logger.debug(fields, type);
  else logger.info(fields, type);
}

/** Logs the lines that etcd logs before it starts. */
export function logStart(logger: Logger, { config }: MemberOptions): void {
  const { name, dataDir, serverVersion, initialCluster, initialClusterState, initialClusterToken } = config;
  logger.info(
    {
      'etcd-version': serverVersion,
      name,
      'data-dir': dataDir,
      'initial-cluster': initialCluster.flatMap((each) => each.peerUrls.map((url) => `${each.name}=${url}`)).join(','),
      'initial-cluster-state': initialClusterState,
      'initial-cluster-token': initialClusterToken,
    },
    'starting an etcd server',
  );
}

/**
 * Logs the lines that etcd logs once a member has joined its cluster and serves clients. Scripts, tests and unit files
 * wait for these exact messages.
 */
export function logReady(logger: Logger, options: MemberOptions, server: EtcdServer): void {
  const { config } = options;
  logger.info(
    {
      'initial-advertise-peer-urls': config.advertisePeerUrls,
      'listen-peer-urls': config.listenPeerAddresses,
      'advertise-client-urls': config.advertiseClientUrls,
      'listen-client-urls': server.urls,
      'listen-metrics-urls': server.metricsUrls,
    },
    'now serving peer/client/metrics',
  );
  logger.info(
    { 'local-member-attributes': `{Name:${config.name} ClientURLs:[${config.advertiseClientUrls.join(' ')}]}` },
    'published local member to cluster through raft',
  );
  logger.info({}, 'ready to serve client requests');
  const isSplit = server.httpUrls.length > 0;
  for (const [urls, traffic] of [
    [server.urls, isSplit ? 'grpc' : 'grpc+http'],
    [server.httpUrls, 'http'],
  ] as const)
    for (const url of urls) logTraffic(logger, url, traffic);
  for (const url of server.metricsUrls) logger.info({ address: url }, 'serving metrics');
}

function logTraffic(logger: Logger, url: string, traffic: string): void {
  const message = url.startsWith('https:')
    ? 'serving client traffic securely'
    : 'serving client traffic insecurely; this is strongly discouraged!';
  logger.info({ traffic, address: url.replace(/^\w+:\/\//, '') }, message);
}
