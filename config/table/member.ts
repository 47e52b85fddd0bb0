import { POLLING_LIMITS } from '../../io/node/polling.ts';
import { TRANSPORT_NAMES } from '../../rpc/connection-options.ts';
import { DEFAULT_CONFIG_FILE } from '../default-file.ts';
import { settingsSection } from '../setting.ts';
import { ARCHIVE_SETTINGS, RETENTION_SETTINGS } from './backup.ts';
import { withEtcdCompatibility } from './member-compatibility.ts';
import { MEMBER_SECURITY } from './member-security.ts';
import { ETCD, MASTER_DIRECTORY, MEMBER_MODES } from './modes.ts';

const MEMBER = settingsSection(
  { ...ETCD, group: 'Member' },
  {
    name: {
      type: 'text',
      value: 'NAME',
      help: 'name of this member',
      default: 'default',
      derived: { master: 'the host name' },
      scope: 'machine',
    },
    'data-dir': {
      type: 'directory',
      help: 'path to the data directory',
      derived: 'NAME.etcd',
      keywords: [''],
      modes: [...MEMBER_MODES, 'up'],
      defaults: { master: MASTER_DIRECTORY, up: './keelson-data' },
      scope: 'machine',
    },
    'wal-dir': {
      type: 'directory',
      help: 'separate directory for the write-ahead log, for example on a faster disk',
      derived: 'in --data-dir',
      managed: ['master'],
      keywords: [''],
      scope: 'machine',
    },
    'listen-client-urls': {
      type: 'urls',
      help: 'URLs to listen on for client traffic',
      default: 'http://localhost:2379',
      allowsSockets: true,
      derived: { master: 'https://ADDRESS:2379' },
      scope: 'machine',
    },
    'listen-client-http-urls': {
      type: 'urls',
      help: 'URLs to listen on for HTTP; --listen-client-urls then serves gRPC only',
      scope: 'machine',
    },
    'listen-peer-urls': {
      type: 'urls',
      help: 'URLs to listen on for peer traffic',
      default: 'http://localhost:2380',
      derived: { master: 'https://ADDRESS:2380' },
      scope: 'machine',
    },
    'heartbeat-interval': {
      type: 'integer',
      value: 'MS',
      help: 'milliseconds between heartbeats',
      default: '100',
      min: 1,
      max: 60_000,
      scope: 'machine',
    },
    'election-timeout': {
      type: 'integer',
      value: 'MS',
      help: 'milliseconds without a heartbeat before a follower starts an election',
      default: '1000',
      min: 1,
      scope: 'machine',
    },
    'snapshot-count': {
      type: 'integer',
      help: 'number of log entries that triggers a log truncation; 0 uses the default',
      default: '10000',
      min: 0,
      scope: 'machine',
    },
    'snapshot-catchup-entries': {
      type: 'integer',
      help: 'number of log entries kept after a truncation for slow followers; 0 uses the default',
      default: '5000',
      min: 0,
      scope: 'machine',
    },
    'quota-backend-bytes': {
      type: 'integer',
      value: 'BYTES',
      help: 'size of the live data at which writes are rejected; 0 means 2 GiB, a negative value no limit',
      default: '0',
      scope: 'machine',
    },
    'max-request-bytes': {
      type: 'integer',
      value: 'BYTES',
      help: 'maximum size of a write request',
      default: '1572864',
      min: 1,
      scope: 'machine',
    },
    'max-txn-ops': {
      type: 'integer',
      help: 'maximum number of operations in a transaction',
      default: '128',
      min: 1,
      scope: 'machine',
    },
    'max-concurrent-streams': {
      type: 'integer',
      help: 'maximum number of concurrent streams per connection, capped at 100000',
      default: '4294967295',
      min: 1,
      max: 2 ** 32 - 1,
      scope: 'machine',
    },
    'grpc-transport': {
      type: 'text',
      value: 'NAME',
      help: 'gRPC server implementation (not in etcd): own, or grpc-js for the @grpc/grpc-js library, which needs more CPU',
      default: 'own',
      modes: [...MEMBER_MODES, 'up'],
      choices: TRANSPORT_NAMES,
      scope: 'machine',
    },
    'grpc-keepalive-min-time': {
      type: 'duration',
      help: "minimum interval between a client's pings",
      default: '5s',
      scope: 'machine',
    },
    'grpc-keepalive-interval': {
      type: 'duration',
      help: 'idle time after which the server pings a client (etcd: 2h); 0 disables pings',
      default: '30s',
      scope: 'machine',
    },
    'grpc-keepalive-timeout': {
      type: 'duration',
      help: 'how long to wait for a ping response before closing the connection',
      default: '20s',
      scope: 'machine',
    },
    'enable-lease-checkpoint': {
      type: 'switch',
      help: 'let a new leader continue with the remaining TTLs of leases',
      scope: 'machine',
    },
    'watch-progress-notify-interval': {
      type: 'duration',
      help: 'interval between progress notifications to idle watchers',
      default: '10m',
      scope: 'machine',
    },
    'busy-poll': {
      type: 'duration',
      help: 'how long to poll for the next request of a client that reads in a loop (not in etcd); 0 disables polling',
      default: `${1000 * POLLING_LIMITS.usualWindowMs}us`,
      defaults: { server: '0', master: '0', embedded: '0' },
      scope: 'machine',
    },
    'enable-grpc-gateway': {
      type: 'switch',
      help: 'serve the API as JSON under /v3',
      default: 'true',
      scope: 'machine',
    },
  },
);

const CLUSTER = settingsSection(
  { ...ETCD, group: 'Member: cluster' },
  {
    'initial-advertise-peer-urls': {
      type: 'urls',
      help: 'peer URLs to advertise to other members',
      derived: '--listen-peer-urls',
      scope: 'machine',
    },
    'initial-cluster': {
      type: 'text',
      value: 'NAME=URL,...',
      help: 'names and peer URLs of all initial members',
      derived: 'this member only',
      managed: ['master'],
      scope: 'machine',
    },
    'initial-cluster-state': {
      type: 'text',
      value: 'STATE',
      help: 'new, or existing to join a cluster to which this member has been added',
      default: 'new',
      managed: ['master'],
      choices: ['new', 'existing'],
      scope: 'machine',
    },
    'initial-cluster-token': {
      type: 'text',
      help: 'token that makes the cluster and member IDs unique',
      default: 'etcd-cluster',
      managed: ['master'],
      scope: 'machine',
    },
    'advertise-client-urls': {
      type: 'urls',
      help: 'client URLs to advertise',
      derived: '--listen-client-urls',
      allowsSockets: true,
      scope: 'machine',
    },
    'strict-reconfig-check': {
      type: 'switch',
      help: 'reject membership changes that would cause a loss of quorum',
      default: 'true',
      scope: 'machine',
    },
    'pre-vote': {
      type: 'switch',
      help: "run Raft's pre-vote phase, so that a rejoining member does not disrupt the leader",
      default: 'true',
      scope: 'machine',
    },
    'auto-compaction-mode': {
      type: 'text',
      value: 'MODE',
      help: 'periodic (keep the history of a period) or revision (keep a number of revisions)',
      default: 'periodic',
      choices: ['periodic', 'revision'],
      scope: 'machine',
    },
    'auto-compaction-retention': {
      type: 'text',
      value: 'AMOUNT',
      help: 'history to keep: hours or a duration such as 30m (periodic), or a number of revisions; 0 disables automatic compaction',
      default: '0',
      scope: 'machine',
    },
  },
);

const MONITORING = settingsSection(
  { ...ETCD, group: 'Member: monitoring' },
  {
    'listen-metrics-urls': {
      type: 'urls',
      help: 'additional URLs that serve /metrics and the health checks',
      scope: 'machine',
    },
    'log-level': {
      type: 'text',
      value: 'LEVEL',
      help: 'minimum log level: debug, info, warn, error, panic or fatal',
      default: 'info',
      scope: 'machine',
    },
    'log-format': {
      type: 'text',
      value: 'FORMAT',
      help: 'log format: json or console',
      default: 'json',
      choices: ['json', 'console'],
      scope: 'machine',
    },
    'log-outputs': {
      type: 'list',
      help: 'log destinations: stderr, stdout, default (stderr) or file paths',
      default: 'default',
      scope: 'machine',
    },
  },
);

const CORRUPTION = settingsSection(
  { ...ETCD, group: 'Member: corruption' },
  {
    'initial-corrupt-check': {
      type: 'switch',
      help: 'compare data with the other members before serving traffic',
      scope: 'machine',
    },
    'corrupt-check-time': {
      type: 'duration',
      help: 'interval between data comparisons with the other members; 0 disables them',
      default: '0s',
      scope: 'machine',
    },
    'compact-hash-check-enabled': {
      type: 'switch',
      help: 'compare the data with the other members after compactions',
      scope: 'machine',
    },
    'compact-hash-check-time': {
      type: 'duration',
      help: 'interval between checks for a new compaction to compare',
      default: '1m',
      scope: 'machine',
    },
  },
);

const USUAL_FILE = `${DEFAULT_CONFIG_FILE} if it exists; none reads no file`;

const OTHER = settingsSection(
  { ...ETCD, group: 'Member: other' },
  {
    'config-file': {
      type: 'file',
      help: 'YAML file with flag names as keys',
      keywords: ['none'],
      derived: { server: USUAL_FILE, master: USUAL_FILE },
      scope: 'machine',
    },
    'feature-gates': {
      type: 'map',
      value: 'NAME=BOOL,...',
      help: "etcd's feature gates; InitialCorruptCheck, CompactHashCheck and LeaseCheckpoint are equivalent to their flags",
      scope: 'api',
      unordered: true,
    },
    'force-new-cluster': {
      type: 'switch',
      help: 'UNSAFE: start a new single-member cluster from the existing data',
      scope: 'machine',
    },
    'unsafe-no-fsync': { type: 'switch', help: 'UNSAFE: disable fsync; a machine crash loses data', scope: 'machine' },
  },
);

const TAKEOVER = settingsSection(
  { ...ETCD, group: 'Member: takeover from etcd' },
  {
    'takeover-endpoints': {
      type: 'urls',
      help: 'client URLs of a running etcd to copy and forward writes to, until keelson takeover switch',
      scope: 'machine',
    },
    'takeover-cacert': { type: 'file', help: "CA bundle that verifies that etcd's certificates", scope: 'machine' },
    'takeover-cert': { type: 'file', help: 'client certificate for that etcd', scope: 'machine' },
    'takeover-key': { type: 'file', help: 'private key for --takeover-cert', scope: 'machine' },
    'takeover-user-file': {
      type: 'file',
      help: "file with NAME:PASSWORD of a user with that etcd's root role",
      secret: true,
      scope: 'machine',
    },
  },
);

/** Every flag of etcd 3.5 and 3.6, with etcd's defaults unless `help` says otherwise. */
export const MEMBER_SETTINGS = withEtcdCompatibility({
  ...MEMBER,
  ...CLUSTER,
  ...MEMBER_SECURITY,
  ...ARCHIVE_SETTINGS,
  ...RETENTION_SETTINGS,
  ...TAKEOVER,
  ...MONITORING,
  ...CORRUPTION,
  ...OTHER,
});
