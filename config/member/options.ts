import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { join, resolve } from 'node:path';
import { ETCD_SERVER_VERSION } from '../../client/etcd-version.ts';
import { POLLING_LIMITS } from '../../io/node/polling.ts';
import { type InitialMember, type MemberConfig, peerAddressOf } from '../../member/config.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import type { AutoCompaction } from '../../member/upkeep/auto-compactor.ts';
import type { ConnectionOptions, TransportName } from '../../rpc/connection-options.ts';
import { type ArchiveSettings, archiveSettings } from '../backup-options.ts';
import { FlagReader, type Given, urlFault, withoutSlash } from '../flag.ts';
import { UsageError } from '../usage-error.ts';
import { authOptions } from './auth-options.ts';
import { browserGuardFlags, exposureNotices } from './exposure.ts';
import { enabledFeatureGates, SERVED_GATES } from './feature-gates.ts';
import { MEMBER_FLAGS } from './flags.ts';
import { grpcTransportOf } from './grpc-transport.ts';
import { type LogOptions, logOptions } from './log-options.ts';
import type { Notice } from './sources.ts';
import { clientTls, peerTls, type TlsChoice } from './tls-options.ts';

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
export function memberOptions(settings: Given): MemberOptions {
  const flags = new FlagReader(MEMBER_FLAGS, settings);
  const urls = urlsOf(flags);
  const apiUrls = [...urls.client, ...urls.http];
  const clientUrls = [...apiUrls, ...urls.metrics];
  const hosts = flags.list('host-whitelist');
  return {
    config: configOf(flags, urls),
    listenClientUrls: urls.client,
    listenHttpUrls: urls.http,
    listenMetricsUrls: urls.metrics,
    cors: flags.list('cors'),
    hostWhitelist: hosts.length === 0 || hosts.includes('*') ? undefined : hosts,
    servesGateway: flags.bool('enable-grpc-gateway'),
    connections: connectionOptions(flags),
    transport: grpcTransportOf(flags),
    clientTls: clientTls(flags, clientUrls),
    trustsCertificates: flags.bool('client-cert-auth'),
    peerTls: peerTls(flags, [...urls.peer, ...urls.advertisePeer]),
    log: logOptions(flags),
    backup: archiveSettings(flags, process.env),
    busyPollMs: busyPollMs(flags),
    withoutFsync: flags.bool('unsafe-no-fsync'),
    notices: [...noticesOf(flags, apiUrls), ...exposureNotices(flags, { client: apiUrls, peer: urls.peer })],
  };
}

/** Like `memberOptions`, for a member that holds an API server's objects: by default it rejects web pages. */
export function guardedMemberOptions(settings: Given): MemberOptions {
  const { client, http, advertiseClient } = urlsOf(new FlagReader(MEMBER_FLAGS, settings));
  const defaults = browserGuardFlags({ listen: [...client, ...http], advertise: advertiseClient });
  return memberOptions(new Map([...Object.entries(defaults), ...settings]));
}

interface MemberUrls {
  readonly client: readonly string[];
  readonly http: readonly string[];
  readonly metrics: readonly string[];
  readonly peer: readonly string[];
  readonly advertisePeer: readonly string[];
  readonly advertiseClient: readonly string[];
}

function urlsOf(flags: FlagReader): MemberUrls {
  const client = bindUrls(flags, 'listen-client-urls');
  const peer = bindUrls(flags, 'listen-peer-urls');
  const isEverywhere = client.some((url) => /^\[?(?:0\.0\.0\.0|::)\]?$/.test(new URL(url).hostname));
  if (isEverywhere && !flags.has('advertise-client-urls'))
    throw new UsageError('--advertise-client-urls is required when --listen-client-urls is set explicitly');
  return {
    client,
    http: flags.has('listen-client-http-urls') ? bindUrls(flags, 'listen-client-http-urls') : [],
    metrics: flags.has('listen-metrics-urls') ? bindUrls(flags, 'listen-metrics-urls') : [],
    peer,
    advertisePeer: flags.has('initial-advertise-peer-urls') ? flags.urls('initial-advertise-peer-urls') : peer,
    advertiseClient: flags.has('advertise-client-urls')
      ? flags.urls('advertise-client-urls', { isLocal: true })
      : client,
  };
}

/**
 * Returns the URLs to listen on. Host names are rejected, because their addresses can change. Source: etcd
 * embed/config.go, checkBindURLs.
 */
function bindUrls(flags: FlagReader, name: string): readonly string[] {
  const urls = flags.urls(name, { isLocal: name === 'listen-client-urls' });
  for (const url of urls) {
    const { hostname } = new URL(url);
    if (url.startsWith('unix:') || hostname === 'localhost' || isIP(hostname.replace(/^\[|\]$/g, '')) !== 0) continue;
    throw new UsageError(`invalid value "${url}" for --${name}: expected IP in URL for binding`);
  }
  return urls;
}

function configOf(flags: FlagReader, urls: MemberUrls): MemberConfig {
  const name = flags.text('name');
  const initialCluster = flags.has('initial-cluster')
    ? clusterOf(flags.text('initial-cluster'))
    : [{ name, peerUrls: urls.advertisePeer }];
  const dataDir = resolve(flags.text('data-dir') || `${name}.etcd`);
  // A member with data already knows its cluster. As in etcd, the bootstrap flags apply only to its first start.
  if (!existsSync(join(dataDir, 'FORMAT'))) checkSelf(name, urls.advertisePeer, initialCluster);
  return {
    name,
    dataDir,
    ...(flags.text('wal-dir') === '' ? {} : { walDir: resolve(flags.text('wal-dir')) }),
    listenPeerAddresses: urls.peer.map(peerAddressOf),
    advertisePeerUrls: urls.advertisePeer,
    advertiseClientUrls: urls.advertiseClient,
    initialCluster,
    initialClusterState: clusterState(flags),
    initialClusterToken: flags.text('initial-cluster-token'),
    forceNewCluster: flags.bool('force-new-cluster'),
    serverVersion: ETCD_SERVER_VERSION,
    ...timing(flags),
    preVote: flags.bool('pre-vote'),
    auth: authOptions(flags),
    quotaBytes: quota(flags),
    watchProgressIntervalMs: progressInterval(flags),
    ...autoCompaction(flags),
    ...corruptChecks(flags),
    strictReconfigCheck: flags.bool('strict-reconfig-check'),
    maxTxnOps: flags.integer('max-txn-ops', 1),
    limits: {
      // Source: etcd etcdserver/server.go, start: 0 stands for the default.
      compactEveryEntries: flags.integer('snapshot-count', 0) || MEMBER_LIMITS.compactEveryEntries,
      catchUpEntries: flags.integer('snapshot-catchup-entries', 0) || MEMBER_LIMITS.catchUpEntries,
      maxRequestBytes: Math.min(flags.integer('max-request-bytes', 1), MAX_REQUEST_BYTES),
    },
  };
}

/**
 * Reads the corruption checks. As in etcd, they are off unless a flag or feature gate enables them. Source: etcd
 * embed/config.go.
 */
function corruptChecks(flags: FlagReader): Pick<MemberConfig, 'corruptChecks'> {
  const gates = enabledFeatureGates(flags);
  const initial = flags.bool('initial-corrupt-check') || gates.includes('InitialCorruptCheck');
  const everyMs = flags.durationMs('corrupt-check-time');
  const compacted = flags.bool('compact-hash-check-enabled') || gates.includes('CompactHashCheck');
  const compactedEveryMs = flags.durationMs('compact-hash-check-time');
  if (compactedEveryMs === 0) throw new UsageError('--compact-hash-check-time must be >0');
  if (!initial && everyMs === 0 && !compacted) return {};
  return { corruptChecks: { initial, everyMs, compactedEveryMs: compacted ? compactedEveryMs : 0 } };
}

function connectionOptions(flags: FlagReader): ConnectionOptions {
  return {
    maxStreams: flags.integer('max-concurrent-streams', 1, 2 ** 32 - 1),
    keepaliveMinTimeMs: flags.durationMs('grpc-keepalive-min-time'),
    keepaliveTimeMs: flags.durationMs('grpc-keepalive-interval'),
    keepaliveTimeoutMs: flags.durationMs('grpc-keepalive-timeout'),
  };
}

/** Source: etcd mvcc, minWatchProgressInterval. */
function progressInterval(flags: FlagReader): number {
  const ms = flags.durationMs('watch-progress-notify-interval');
  if (ms >= 100) return ms;
  throw new UsageError('--watch-progress-notify-interval must be at least 100ms');
}

/** Returns notices about given flags that have less effect than their names suggest. */
function noticesOf(flags: FlagReader, clientUrls: readonly string[]): readonly Notice[] {
  const notices: Notice[] = flags.idle().map((name) => ({
    level: 'warn',
    message: 'flag without effect',
    fields: { flag: name, why: MEMBER_FLAGS.find((flag) => flag.name === name)?.why },
  }));
  const asked = flags.integer('max-request-bytes', 1);
  if (asked > MAX_REQUEST_BYTES)
    notices.push({
      level: 'warn',
      message: 'a limit is lower than configured: requests that exceed it are rejected',
      fields: { flag: 'max-request-bytes', asked, limit: MAX_REQUEST_BYTES },
    });
  const gates = enabledFeatureGates(flags).filter((gate) => !SERVED_GATES.includes(gate));
  if (gates.length > 0) notices.push({ level: 'warn', message: 'feature gates without effect', fields: { gates } });
  for (const url of clientUrls.filter((each) => each.startsWith('http:'))) {
    if (flags.has('cert-file'))
      notices.push({
        level: 'warn',
        message: 'scheme is http or unix while key and cert files are present; ignoring key and cert files',
        fields: { 'client-url': url },
      });
    if (flags.bool('client-cert-auth'))
      notices.push({
        level: 'warn',
        message: 'scheme is http or unix while --client-cert-auth is enabled; ignoring client cert auth for this URL',
        fields: { 'client-url': url },
      });
  }
  return notices;
}

/** Reads the compaction settings. As in etcd, a plain number means hours or revisions, and 0 disables compaction. */
function autoCompaction(flags: FlagReader): { readonly autoCompaction?: AutoCompaction } {
  const mode = flags.text('auto-compaction-mode');
  if (mode !== 'periodic' && mode !== 'revision')
    throw new UsageError(`invalid value "${mode}" for --auto-compaction-mode: must be periodic or revision`);
  const text = flags.text('auto-compaction-retention');
  if (mode === 'revision') {
    const retention = flags.integer('auto-compaction-retention', 0);
    return retention === 0 ? {} : { autoCompaction: { mode, retention } };
  }
  const retentionMs = /^\d+$/.test(text) ? Number(text) * HOUR_MS : flags.durationMs('auto-compaction-retention');
  return retentionMs === 0 ? {} : { autoCompaction: { mode, retentionMs } };
}

function clusterState(flags: FlagReader): 'new' | 'existing' {
  const state = flags.text('initial-cluster-state');
  if (state === 'new' || state === 'existing') return state;
  throw new UsageError(`invalid value "${state}" for --initial-cluster-state: must be new or existing`);
}

function timing(flags: FlagReader): {
  readonly tickMs: number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
} {
  const tickMs = flags.integer('heartbeat-interval', 1, 60_000);
  const electionMs = flags.integer('election-timeout', 1);
  if (electionMs < 5 * tickMs) {
    throw new UsageError(
      `--election-timeout[${electionMs}ms] should be at least as 5 times as --heartbeat-interval[${tickMs}ms]`,
    );
  }
  if (electionMs > MAX_ELECTION_MS)
    throw new UsageError(
      `--election-timeout[${electionMs}ms] is too long, and should be set less than ${MAX_ELECTION_MS}ms`,
    );
  return { tickMs, electionTicks: Math.floor(electionMs / tickMs), heartbeatTicks: 1 };
}

function busyPollMs(flags: FlagReader): number {
  const { maxWindowMs } = POLLING_LIMITS;
  const ms = flags.durationMs('busy-poll');
  if (ms <= maxWindowMs) return ms;
  throw new UsageError(`invalid value "${flags.text('busy-poll')}" for --busy-poll: must be at most ${maxWindowMs}ms`);
}

function quota(flags: FlagReader): number {
  const bytes = flags.integer('quota-backend-bytes', Number.MIN_SAFE_INTEGER);
  if (bytes < 0) return 0;
  return bytes === 0 ? DEFAULT_QUOTA_BYTES : bytes;
}

/** Parses `m1=http://a:2380,m2=http://b:2380`. A name may be repeated with another URL. */
export function clusterOf(text: string): readonly InitialMember[] {
  const members = new Map<string, string[]>();
  for (const part of text.split(',')) {
    const equals = part.indexOf('=');
    const name = part.slice(0, equals).trim();
    const url = part.slice(equals + 1).trim();
    if (equals < 1 || url === '')
      throw new UsageError(`invalid value "${text}" for --initial-cluster: "${part}" is not NAME=URL`);
    const why = urlFault(url);
    if (why !== undefined) throw new UsageError(`invalid value "${url}" for --initial-cluster: ${why}`);
    members.set(name, [...(members.get(name) ?? []), withoutSlash(url)]);
  }
  return [...members].map(([name, peerUrls]) => ({ name, peerUrls }));
}

/** Checks that the cluster lists this member with its advertised URLs. Errors: UsageError. */
export function checkSelf(name: string, advertised: readonly string[], cluster: readonly InitialMember[]): void {
  const self = cluster.find((member) => member.name === name);
  if (self === undefined)
    throw new UsageError(`couldn't find local name "${name}" in the initial cluster configuration`);
  const plain = (urls: readonly string[]): string => [...urls].sort().join(',');
  if (plain(self.peerUrls) !== plain(advertised)) {
    throw new UsageError(
      `--initial-cluster has ${name}=${plain(self.peerUrls)} but --initial-advertise-peer-urls is ${plain(advertised)}`,
    );
  }
}
