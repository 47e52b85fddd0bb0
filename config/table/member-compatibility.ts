import type { ScopedSetting, SettingsTable } from '../setting.ts';
import { ETCD } from './modes.ts';

const NO_BBOLT = 'Keelson has no bbolt file';
const NO_V2 = "etcd's v2 store is not implemented";
const NO_DISCOVERY = 'the initial members are listed in --initial-cluster';
const NO_TRACING = 'no traces are collected';
const PROFILE = 'Node has its own profiler: start it with --cpu-prof, or with --inspect for a debugger';
const SPACE = 'space is freed in the background, and Defragment returns at once';
const ROTATION = 'another program, such as logrotate or systemd, rotates log files';

/** Flags of etcd 3.5 and 3.6 that accept any value and have no effect. The log names those that were given. */
const IGNORED: readonly (readonly [name: string, isSwitch: boolean, why: string])[] = [
  [
    'initial-election-tick-advance',
    true,
    'a single member becomes leader immediately; a member of a larger cluster waits for an election timeout',
  ],
  ['max-snapshots', false, 'one state snapshot is kept while it is sent'],
  ['max-wals', false, 'log segments are deleted when they are no longer needed'],
  ['memory-mlock', true, "RocksDB's pages are not locked in memory"],
  ['backend-bbolt-freelist-type', false, NO_BBOLT],
  ['backend-batch-interval', false, 'the backend is written after the log, and requests wait only for the log'],
  ['backend-batch-limit', false, 'the backend is written after the log, and requests wait only for the log'],
  ['txn-mode-write-with-shared-buffer', true, NO_BBOLT],
  ['compaction-batch-limit', false, 'compaction never blocks requests'],
  ['compaction-sleep-interval', false, 'compaction never blocks requests'],
  ['bootstrap-defrag-threshold-megabytes', false, SPACE],
  ['stop-grpc-service-on-defrag', true, SPACE],
  ['socket-reuse-address', true, 'it is always on'],
  ['raft-read-timeout', false, 'heartbeats detect broken connections between members'],
  ['raft-write-timeout', false, 'a connection between members is closed after 30 s without traffic'],
  ['v2-deprecation', false, NO_V2],
  ['proxy-failure-wait', false, NO_V2],
  ['proxy-refresh-interval', false, NO_V2],
  ['proxy-dial-timeout', false, NO_V2],
  ['proxy-write-timeout', false, NO_V2],
  ['proxy-read-timeout', false, NO_V2],
  ['enable-pprof', true, PROFILE],
  ['metrics', false, 'all metrics are always served'],
  ['logger', false, "log lines always use zap's format"],
  ['log-rotation-config-json', false, ROTATION],
  ['enable-lease-checkpoint-persist', true, 'lease checkpoints are kept in the log and in memory only'],
  ['downgrade-check-time', false, 'a cluster cannot be downgraded'],
  ['warning-apply-duration', false, 'waits of 300 ms or more are logged'],
  ['warning-unary-request-duration', false, 'waits of 300 ms or more are logged'],
  ['discovery-fallback', false, NO_DISCOVERY],
  ['discovery-dial-timeout', false, NO_DISCOVERY],
  ['discovery-request-timeout', false, NO_DISCOVERY],
  ['discovery-keepalive-time', false, NO_DISCOVERY],
  ['discovery-keepalive-timeout', false, NO_DISCOVERY],
  ['discovery-insecure-transport', true, NO_DISCOVERY],
  ['discovery-insecure-skip-tls-verify', true, NO_DISCOVERY],
  ['distributed-tracing-address', false, NO_TRACING],
  ['distributed-tracing-service-name', false, NO_TRACING],
  ['distributed-tracing-instance-id', false, NO_TRACING],
  ['distributed-tracing-sampling-rate', false, NO_TRACING],
];

/** Flags that would change the guarantees. Only values that leave the feature off are accepted. */
const UNSUPPORTED: readonly (readonly [name: string, only: readonly string[], why: string])[] = [
  ['socket-reuse-port', ['false'], 'Node 20 cannot set this socket option'],
  ['enable-v2', ['false'], NO_V2],
  ['enable-v2v3', [''], NO_V2],
  ['proxy', ['off'], NO_V2],
  ['enable-log-rotation', ['false'], ROTATION],
  ['enable-distributed-tracing', ['false'], NO_TRACING],
  ['max-learners', ['1'], 'a cluster has at most one learner'],
  ...[
    'discovery',
    'discovery-proxy',
    'discovery-srv',
    'discovery-srv-name',
    'discovery-token',
    'discovery-endpoints',
    'discovery-cert',
    'discovery-key',
    'discovery-cacert',
    'discovery-user',
    'discovery-password',
  ].map((name) => [name, [''], NO_DISCOVERY] as const),
];

/** Flags that have the prefix `experimental-` in etcd 3.5. */
const EXPERIMENTAL: readonly string[] = [
  'initial-corrupt-check',
  'corrupt-check-time',
  'compact-hash-check-enabled',
  'compact-hash-check-time',
  'enable-v2v3',
  'enable-lease-checkpoint',
  'enable-lease-checkpoint-persist',
  'compaction-batch-limit',
  'compaction-sleep-interval',
  'peer-skip-client-san-verification',
  'watch-progress-notify-interval',
  'downgrade-check-time',
  'memory-mlock',
  'warning-apply-duration',
  'warning-unary-request-duration',
  'txn-mode-write-with-shared-buffer',
  'bootstrap-defrag-threshold-megabytes',
  'stop-grpc-service-on-defrag',
  'snapshot-catchup-entries',
  'max-learners',
  'enable-distributed-tracing',
  'distributed-tracing-address',
  'distributed-tracing-service-name',
  'distributed-tracing-instance-id',
  'distributed-tracing-sampling-rate',
];

/** Deprecated names and the flags that they are aliases of. */
const RENAMED: ReadonlyMap<string, string> = new Map([
  ...EXPERIMENTAL.map((name) => [`experimental-${name}`, name] as const),
  ['experimental-snapshot-catch-up-entries', 'snapshot-catchup-entries'], // in etcd's YAML
]);

/** Returns a member's settings together with etcd's ignored, unsupported and deprecated flags. */
export function withEtcdCompatibility<T extends SettingsTable>(served: T): T {
  const rows: Record<string, ScopedSetting> = { ...served };
  const common = { ...ETCD, scope: 'machine' } as const;
  for (const [name, isSwitch, why] of IGNORED)
    rows[name] = { ...common, type: isSwitch ? 'switch' : 'text', ignored: true, why };
  for (const [name, only, why] of UNSUPPORTED)
    rows[name] = {
      ...common,
      type: only.includes('false') ? 'switch' : 'text',
      only,
      why,
      secret: name === 'discovery-password',
    };
  for (const [name, renamed] of RENAMED) rows[name] = { ...common, type: rows[renamed]?.type ?? 'text', renamed };
  return rows as T;
}
