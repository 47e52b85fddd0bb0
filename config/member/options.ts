import { isIP } from 'node:net';
import { join, resolve } from 'node:path';
import { ETCD_SERVER_VERSION } from '../../etcd-client/etcd-version.ts';
import type { KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { POLLING_LIMITS } from '../../io/node/polling.ts';
import type { AutoCompaction } from '../../member/background/auto-compactor.ts';
import { type MemberConfig, peerAddressOf } from '../../member/config.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import type { ConnectionOptions, TransportName } from '../../rpc/connection-options.ts';
import type { ArchiveSettings } from '../backup-options.ts';
import { rowOf } from '../setting.ts';
import type { SettingName, Settings } from '../settings.ts';
import type { Notice } from '../settings-file.ts';
import { MEMBER_SETTINGS } from '../table/member.ts';
import { invalidValue, UsageError } from '../usage-error.ts';
import { parseDurationMs } from '../value-types.ts';
import { authOptions } from './auth-options.ts';
import { backupAtStart, type DeclaredOptions, declaredOptions } from './declared-options.ts';
import { exposureNotices, isWildcard, ownHostNames } from './exposure.ts';
import { enabledFeatureGates, SERVED_GATES } from './feature-gates.ts';
import { checkSelf, clusterOf } from './initial-cluster.ts';
import { type LogOptions, logOptions } from './log-options.ts';
import { takeoverOptions } from './takeover-options.ts';
import { CLIENT_TLS, clientTls, hasHttps, PEER_TLS, peerTls, type TlsChoice } from './tls-options.ts';

/** The validated settings of a member. All files have been read. */
export interface MemberOptions {
  readonly config: MemberConfig;
  readonly listenClientUrls: readonly string[];
  readonly listenHttpUrls: readonly string[];
  readonly listenMetricsUrls: readonly string[];
  readonly cors: readonly string[];
  /** Allowed Host values of HTTP requests without TLS. Undefined allows any. */
  readonly hostWhitelist: readonly string[] | undefined;
  readonly servesGateway: boolean;
  readonly connections: ConnectionOptions;
  readonly transport: TransportName;
  readonly clientTls: TlsChoice | undefined;
  /** Whether the common name in a client certificate identifies a user. */
  readonly trustsCertificates: boolean;
  readonly peerTls: TlsChoice | undefined;
  readonly log: LogOptions;
  readonly backup: ArchiveSettings | undefined;
  /** The running etcd to take over from. */
  readonly takeover?: KvClientOptions | undefined;
  /** Whether only a default of an earlier image has opened the client port to the network. */
  readonly isOpenByDefault?: boolean;
  /** Set if the member joins its cluster by itself. */
  readonly declared?: DeclaredOptions | undefined;
  /** Whether the settings name the member's peer URLs, so that its entry in the cluster should have them. */
  readonly checksPeerUrls: boolean;
  /** How long the member's thread polls for an expected message; 0 disables polling. */
  readonly busyPollMs: number;
  /** Unsafe: disables fsync. */
  readonly withoutFsync: boolean;
  /** Messages to log once the logger exists. */
  readonly notices: readonly Notice[];
}

const HOUR_MS = 3_600_000;
/** A larger request would not fit in a peer message with a safety margin. */
const MAX_REQUEST_BYTES = MEMBER_LIMITS.greatestRequestBytes;
const DEFAULT_QUOTA_BYTES = 2 * 1024 ** 3;
/** etcd rejects an election timeout above this, or one that is not clearly longer than the heartbeat interval. */
const MAX_ELECTION_MS = 50_000;

/** Reads and checks the settings of a member. Errors: UsageError, one line that names the flag. */
export function memberOptions(settings: Settings): MemberOptions {
  return settings.check(() => readOptions(withHostWhitelist(settings)));
}

function readOptions(settings: Settings): MemberOptions {
  const urls = urlsOf(settings);
  const apiUrls = [...urls.client, ...urls.http];
  const clientUrls = [...apiUrls, ...urls.metrics];
  const hosts = settings.get('host-whitelist');
  const config = configOf(settings, urls);
  return {
    config,
    listenClientUrls: urls.client,
    listenHttpUrls: urls.http,
    listenMetricsUrls: urls.metrics,
    cors: settings.get('cors'),
    hostWhitelist: hosts.length === 0 || hosts.includes('*') ? undefined : hosts,
    servesGateway: settings.get('enable-grpc-gateway'),
    connections: connectionOptions(settings),
    transport: settings.get('grpc-transport'),
    clientTls: clientTls(settings, clientUrls),
    trustsCertificates: settings.get('client-cert-auth'),
    peerTls: peerTls(settings, [...urls.peer, ...urls.advertisePeer]),
    log: logOptions(settings),
    backup: backupAtStart(settings, config),
    takeover: takeoverOptions(settings, config),
    declared: declaredOptions(settings, config),
    checksPeerUrls: checksPeerUrls(settings, urls),
    busyPollMs: busyPollMs(settings),
    withoutFsync: settings.get('unsafe-no-fsync'),
    notices: [...noticesOf(settings, urls), ...exposureNotices(settings, { client: apiUrls, peer: urls.peer })],
  };
}

/** Masters have their own procedure to move. A default must not undo an `etcdctl member update`. */
function checksPeerUrls(settings: Settings, { advertisePeer }: MemberUrls): boolean {
  if ((settings.mode !== 'member' && settings.mode !== 'server') || advertisePeer.some(isWildcard)) return false;
  return settings.has('initial-advertise-peer-urls') || settings.has('listen-peer-urls');
}

/** Adds the default that prevents DNS rebinding. */
function withHostWhitelist(settings: Settings): Settings {
  const { client, http, advertiseClient } = urlsOf(settings);
  return settings.withDefaults({ 'host-whitelist': ownHostNames([...client, ...http], advertiseClient) });
}

interface MemberUrls {
  readonly client: readonly string[];
  readonly http: readonly string[];
  readonly metrics: readonly string[];
  readonly peer: readonly string[];
  readonly advertisePeer: readonly string[];
  readonly advertiseClient: readonly string[];
}

function urlsOf(settings: Settings): MemberUrls {
  const client = bindUrls(settings, 'listen-client-urls');
  const peer = bindUrls(settings, 'listen-peer-urls');
  const isEverywhere = client.some(isWildcard);
  if (isEverywhere && !settings.has('advertise-client-urls'))
    throw new UsageError(
      '--advertise-client-urls is required when --listen-client-urls is set explicitly',
      'advertise-client-urls',
    );
  return {
    client,
    http: bindUrls(settings, 'listen-client-http-urls'),
    metrics: bindUrls(settings, 'listen-metrics-urls'),
    peer,
    advertisePeer: settings.given('initial-advertise-peer-urls') ?? peer,
    advertiseClient: settings.given('advertise-client-urls') ?? client,
  };
}

/**
 * Returns the URLs to listen on. Host names are rejected, because their addresses can change. Source: etcd
 * embed/config.go, checkBindURLs.
 */
function bindUrls(settings: Settings, name: SettingName<readonly string[]>): readonly string[] {
  const urls = settings.get(name);
  for (const url of urls) {
    const { hostname } = new URL(url);
    if (url.startsWith('unix:') || hostname === 'localhost' || isIP(hostname.replace(/^\[|\]$/g, '')) !== 0) continue;
    throw invalidValue(name, url, 'expected IP in URL for binding');
  }
  return urls;
}

function configOf(settings: Settings, urls: MemberUrls): MemberConfig {
  const name = settings.get('name');
  const initialCluster = settings.has('initial-cluster')
    ? clusterOf(settings.get('initial-cluster'))
    : [{ name, peerUrls: urls.advertisePeer }];
  const dataDir = resolve(settings.get('data-dir') || `${name}.etcd`);
  // A member with data already knows its cluster. As in etcd, the bootstrap flags apply only to its first start.
  if (!settings.files.exists(join(dataDir, 'FORMAT'))) checkSelf(name, urls.advertisePeer, initialCluster);
  return {
    name,
    dataDir,
    ...(settings.get('wal-dir') === '' ? {} : { walDir: settings.get('wal-dir') }),
    listenPeerAddresses: urls.peer.map(peerAddressOf),
    advertisePeerUrls: urls.advertisePeer,
    advertiseClientUrls: urls.advertiseClient,
    initialCluster,
    initialClusterState: settings.get('initial-cluster-state'),
    initialClusterToken: settings.get('initial-cluster-token'),
    forceNewCluster: settings.get('force-new-cluster'),
    serverVersion: ETCD_SERVER_VERSION,
    ...timing(settings),
    preVote: settings.get('pre-vote'),
    auth: authOptions(settings),
    quotaBytes: quota(settings),
    ...(settings.get('value-cache-bytes') > 0 && { valueCacheBytes: settings.get('value-cache-bytes') }),
    watchProgressIntervalMs: progressInterval(settings),
    ...autoCompaction(settings),
    ...corruptChecks(settings),
    checkpointsLeases:
      settings.get('enable-lease-checkpoint') || enabledFeatureGates(settings).includes('LeaseCheckpoint'),
    strictReconfigCheck: settings.get('strict-reconfig-check'),
    maxTxnOps: settings.get('max-txn-ops'),
    limits: {
      // Source: etcd etcdserver/server.go, start: 0 stands for the default.
      compactEveryEntries: settings.get('snapshot-count') || MEMBER_LIMITS.compactEveryEntries,
      catchUpEntries: settings.get('snapshot-catchup-entries') || MEMBER_LIMITS.catchUpEntries,
      maxRequestBytes: Math.min(settings.get('max-request-bytes'), MAX_REQUEST_BYTES),
    },
  };
}

/**
 * Reads the corruption checks. As in etcd, they are off unless a flag or feature gate enables them. Source: etcd
 * embed/config.go.
 */
function corruptChecks(settings: Settings): Pick<MemberConfig, 'corruptChecks'> {
  const gates = enabledFeatureGates(settings);
  const initial = settings.get('initial-corrupt-check') || gates.includes('InitialCorruptCheck');
  const everyMs = settings.get('corrupt-check-time');
  const compacted = settings.get('compact-hash-check-enabled') || gates.includes('CompactHashCheck');
  const compactedEveryMs = settings.get('compact-hash-check-time');
  if (compactedEveryMs === 0) throw new UsageError('--compact-hash-check-time must be >0', 'compact-hash-check-time');
  if (!initial && everyMs === 0 && !compacted) return {};
  return { corruptChecks: { initial, everyMs, compactedEveryMs: compacted ? compactedEveryMs : 0 } };
}

function connectionOptions(settings: Settings): ConnectionOptions {
  return {
    maxStreams: settings.get('max-concurrent-streams'),
    keepaliveMinTimeMs: settings.get('grpc-keepalive-min-time'),
    keepaliveTimeMs: settings.get('grpc-keepalive-interval'),
    keepaliveTimeoutMs: settings.get('grpc-keepalive-timeout'),
  };
}

/** Source: etcd mvcc, minWatchProgressInterval. */
function progressInterval(settings: Settings): number {
  const ms = settings.get('watch-progress-notify-interval');
  if (ms >= 100) return ms;
  throw new UsageError('--watch-progress-notify-interval must be at least 100ms', 'watch-progress-notify-interval');
}

/** Returns notices about given flags that have less effect than their names suggest. */
function noticesOf(settings: Settings, { client, http, metrics, peer }: MemberUrls): readonly Notice[] {
  const clientUrls = [...client, ...http];
  const ignored = settings.names().filter((name) => rowOf(MEMBER_SETTINGS, name)?.ignored);
  const notices: Notice[] = ignored.map((name) => ({
    level: 'warn',
    message: 'flag without effect',
    fields: { flag: name, why: rowOf(MEMBER_SETTINGS, name)?.why },
  }));
  const asked = settings.get('max-request-bytes');
  if (asked > MAX_REQUEST_BYTES)
    notices.push({
      level: 'warn',
      message: 'a limit is lower than configured: requests that exceed it are rejected',
      fields: { flag: 'max-request-bytes', asked, limit: MAX_REQUEST_BYTES },
    });
  const gates = enabledFeatureGates(settings).filter((gate) => !SERVED_GATES.includes(gate));
  if (gates.length > 0) notices.push({ level: 'warn', message: 'feature gates without effect', fields: { gates } });
  for (const url of clientUrls.filter((each) => each.startsWith('http:'))) {
    if (settings.has('cert-file'))
      notices.push({
        level: 'warn',
        message: 'scheme is http or unix while key and cert files are present; ignoring key and cert files',
        fields: { 'client-url': url },
      });
    if (settings.get('client-cert-auth'))
      notices.push({
        level: 'warn',
        message: 'scheme is http or unix while --client-cert-auth is enabled; ignoring client cert auth for this URL',
        fields: { 'client-url': url },
      });
  }
  const unused = [...(hasHttps([...clientUrls, ...metrics]) ? [] : CLIENT_TLS), ...(hasHttps(peer) ? [] : PEER_TLS)];
  for (const flag of unused.filter((name) => name !== 'cert-file' && settings.get(name)))
    notices.push({ level: 'warn', message: 'flag without effect', fields: { flag, why: 'no listen URL is https' } });
  return notices;
}

/** Reads the compaction settings. As in etcd, a plain number means hours or revisions, and 0 disables compaction. */
function autoCompaction(settings: Settings): { readonly autoCompaction?: AutoCompaction } {
  const mode = settings.get('auto-compaction-mode');
  const text = settings.get('auto-compaction-retention');
  if (mode === 'revision') {
    const retention = settings.within('auto-compaction-retention', { min: 0 });
    return retention === 0 ? {} : { autoCompaction: { mode, retention } };
  }
  const retentionMs = /^\d+$/.test(text) ? Number(text) * HOUR_MS : parseDurationMs(text, 'auto-compaction-retention');
  return retentionMs === 0 ? {} : { autoCompaction: { mode, retentionMs } };
}

function timing(settings: Settings): {
  readonly tickMs: number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
} {
  const tickMs = settings.get('heartbeat-interval');
  const electionMs = settings.get('election-timeout');
  if (electionMs < 5 * tickMs) {
    throw new UsageError(
      `--election-timeout[${electionMs}ms] should be at least as 5 times as --heartbeat-interval[${tickMs}ms]`,
      'election-timeout',
    );
  }
  if (electionMs > MAX_ELECTION_MS)
    throw new UsageError(
      `--election-timeout[${electionMs}ms] is too long, and should be set less than ${MAX_ELECTION_MS}ms`,
      'election-timeout',
    );
  return { tickMs, electionTicks: Math.floor(electionMs / tickMs), heartbeatTicks: 1 };
}

function busyPollMs(settings: Settings): number {
  const { maxWindowMs } = POLLING_LIMITS;
  const ms = settings.get('busy-poll');
  if (ms <= maxWindowMs) return ms;
  throw invalidValue('busy-poll', settings.textOf('busy-poll'), `must be at most ${maxWindowMs}ms`);
}

function quota(settings: Settings): number {
  const bytes = settings.get('quota-backend-bytes');
  if (bytes < 0) return 0;
  return bytes === 0 ? DEFAULT_QUOTA_BYTES : bytes;
}
