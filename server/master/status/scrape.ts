import type { TLSSocket } from 'node:tls';
import { METRIC_PREFIX } from '../../../backup/write/status.ts';
import { messageOf } from '../../../base/error-message.ts';
import type { ClientTls } from '../../../etcd-client/channel.ts';
import type { Host } from '../../host/host.ts';
import { SNAPSHOT_METRIC } from '../backup/limits.ts';
import { FAILING_METRIC } from '../reconciler/reconciler.ts';
import { MEMBER_NAME } from '../state/keys/credentials.ts';
import { STATUS_LIMITS } from './limits.ts';
import type { BackupStatus, MemberMetrics } from './observation.ts';

/** Reads the metrics of the member at `url`, and the clock and certificate that the response reveals. */
export async function scrapeMember(
  url: string,
  { host, tls, timeoutMs }: { readonly host: Host; readonly tls: ClientTls | undefined; readonly timeoutMs: number },
): Promise<MemberMetrics> {
  const [ca, cert, key] = [tls?.ca, tls?.cert, tls?.key].map((pem) => pem && Buffer.from(pem).toString());
  const served: Sample[] = [];
  const onResponse = (socket: object): void => {
    const shown = (socket as Partial<TLSSocket>).getPeerCertificate?.();
    if (shown?.subject?.CN === MEMBER_NAME) served.push(['store-server.crt', Date.parse(shown.valid_to) / 1000]);
  };
  const sentMs = host.clock.wallMs();
  try {
    const { status, headers, text } = await host.send(
      { ca, cert, key, isInsecure: tls?.insecureSkipVerify },
      {
        url: new URL('/metrics', url).href,
        accept: 'text/plain',
        timeoutMs,
        maxBytes: STATUS_LIMITS.maxMetricsBytes,
        onResponse,
      },
    );
    if (status !== 200) return { metricsError: `/metrics returned ${status}` };
    const clockMs = Date.parse(headers.date ?? '');
    // The clock was read at some time during the request, and rounded down to a second.
    const offsetMs = Math.max(0, clockMs - host.clock.wallMs()) + Math.min(0, clockMs + 1000 - sentMs);
    const expiries = [...served, ...samplesOf(text, 'keelson_master_certificate_expiry_timestamp_seconds')];
    const [first] = expiries.sort((a, b) => a[1] - b[1]);
    return {
      ...parseMetrics(text, clockMs || sentMs),
      clockOffsetSeconds: Number.isNaN(offsetMs) ? undefined : Math.round(offsetMs / 1000),
      certificate: first && { name: first[0], expires: new Date(first[1] * 1000).toISOString() },
    };
  } catch (error) {
    return { metricsError: messageOf(error) };
  }
}

function parseMetrics(text: string, clockMs: number): MemberMetrics {
  const quotaBytes = numberOf(text, 'etcd_server_quota_backend_bytes') ?? 0;
  const liveBytes = numberOf(text, 'keelson_quota_used_bytes');
  const usedBytes = liveBytes ?? numberOf(text, 'etcd_mvcc_db_total_size_in_bytes') ?? 0;
  const failingReconcilers = samplesOf(text, FAILING_METRIC.name).flatMap(([name, value]) => (value === 1 ? name : []));
  const [count, ageSeconds = 0] = ['s', '_age_seconds'].map((name) => numberOf(text, SNAPSHOT_METRIC + name));
  const exits = new Map(samplesOf(text, 'keelson_master_part_last_exit_timestamp_seconds'));
  return {
    keelsonVersion: samplesOf(text, 'keelson_build_info')[0]?.[0],
    nodeVersion: samplesOf(text, 'nodejs_version_info')[0]?.[0],
    quotaShare: quotaBytes > 0 ? usedBytes / quotaBytes : undefined,
    hasShortage: numberOf(text, 'keelson_space_shortage') === 1,
    disconnected: Array.from(
      text.matchAll(/^etcd_network_active_peers\{.*Remote="(\w+)".*\} 0$/gm),
      ([, id = '']) => id,
    ),
    ...(numberOf(text, 'keelson_open_by_default') === 1 && { isOpenByDefault: true }),
    isDiskSlow: numberOf(text, 'keelson_disk_slow') === 1,
    followerLag: Object.fromEntries(samplesOf(text, 'keelson_follower_lag_entries')),
    backup: parseBackup(text),
    ...(count !== undefined && { localSnapshots: { count, ageSeconds } }),
    ...(failingReconcilers.length > 0 && { failingReconcilers }),
    restarts: samplesOf(text, 'keelson_master_part_restarts_total')
      .filter(([, count]) => count > 0)
      .map(([part, count]) => ({
        part,
        count,
        secondsAgo: Math.max(0, Math.round(clockMs / 1000 - (exits.get(part) ?? 0))),
      })),
  };
}

function parseBackup(text: string): BackupStatus | undefined {
  const read = (name: string): number | undefined => numberOf(text, METRIC_PREFIX + name);
  const [timeline, proven, shared] = ['timeline', 'proven', 'shared'].map(read);
  if (timeline === undefined) return undefined;
  return {
    timeline,
    revision: read('revision') ?? 0,
    lagSeconds: read('lag_seconds') ?? 0,
    failing: read('failing') === 1,
    conflict: read('conflict') === 1,
    broken: read('broken') === 1,
    shared: shared === 1,
    keyMissing: read('key_missing') === 1,
    proof: proven === undefined ? undefined : { proven: proven === 1, ageSeconds: read('proof_age_seconds') },
  };
}

type Sample = readonly [firstLabel: string, value: number];

function samplesOf(text: string, name: string): readonly Sample[] {
  const lines = text.matchAll(new RegExp(`^${name}(?:\\{\\w+="([^"]*)".*\\})? (\\S+)$`, 'gm'));
  return Array.from(lines, ([, label = '', value]) => [label, Number(value)]);
}

const numberOf = (text: string, name: string): number | undefined => samplesOf(text, name)[0]?.[1];
