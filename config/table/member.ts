import { POLLING_LIMITS } from '../../io/node/polling.ts';
import { TRANSPORT_NAMES } from '../../rpc/connection-options.ts';
import { DEFAULT_CONFIG_FILE } from '../default-file.ts';
import { cluster, machine, settingsSection } from '../setting.ts';
import { ARCHIVE_ENCRYPTION, ARCHIVE_SETTINGS, RETENTION_SETTINGS } from './backup.ts';
import { DECLARED_SETTINGS } from './declared.ts';
import { withEtcdCompatibility } from './member-compatibility.ts';
import { MEMBER_SECURITY } from './member-security.ts';
import { ETCD, MASTER_DIRECTORY, MEMBER_MODES } from './modes.ts';

const MEMBER = settingsSection(
  { ...ETCD, group: 'Member' },
  {
    name: machine({
      type: 'text',
      value: 'NAME',
      help: 'name of this member',
      default: 'default',
      derived: { master: 'the host name' },
    }),
    'data-dir': machine({
      type: 'directory',
      help: 'path to the data directory',
      derived: 'NAME.etcd',
      keywords: [''],
      modes: [...MEMBER_MODES, 'up'],
      defaults: { master: MASTER_DIRECTORY, up: './keelson-data' },
    }),
    'wal-dir': machine({
      type: 'directory',
      help: 'separate directory for the write-ahead log, for example on a faster disk',
      derived: 'in --data-dir',
      managed: ['master'],
      keywords: [''],
    }),
    'listen-client-urls': machine({
      type: 'urls',
      help: 'URLs to listen on for client traffic',
      default: 'http://localhost:2379',
      allowsSockets: true,
      derived: { master: 'https://ADDRESS:2379' },
    }),
    'listen-client-http-urls': machine({
      type: 'urls',
      help: 'URLs to listen on for HTTP; --listen-client-urls then serves gRPC only',
    }),
    'listen-peer-urls': machine({
      type: 'urls',
      help: 'URLs to listen on for peer traffic',
      default: 'http://localhost:2380',
      derived: { master: 'https://ADDRESS:2380' },
    }),
    'heartbeat-interval': machine({
      type: 'integer',
      value: 'MS',
      help: 'milliseconds between heartbeats',
      default: '100',
      min: 1,
      max: 60_000,
    }),
    'election-timeout': machine({
      type: 'integer',
      value: 'MS',
      help: 'milliseconds without a heartbeat before a follower starts an election',
      default: '1000',
      min: 1,
    }),
    'snapshot-count': machine({
      type: 'integer',
      help: 'number of log entries that triggers a log truncation; 0 uses the default',
      default: '10000',
      min: 0,
    }),
    'snapshot-catchup-entries': machine({
      type: 'integer',
      help: 'number of log entries kept after a truncation for slow followers; 0 uses the default',
      default: '5000',
      min: 0,
    }),
    'quota-backend-bytes': machine({
      type: 'integer',
      value: 'BYTES',
      help: 'size of the live data at which writes are rejected; 0 means 2 GiB, a negative value no limit',
      default: '0',
    }),
    'value-cache-bytes': machine({
      type: 'integer',
      value: 'BYTES',
      help: 'upper bound on the memory for cached values (not in etcd); 0 means all spare memory, and on a master 128 MiB',
      default: '0',
      min: 0,
    }),
    'max-request-bytes': machine({
      type: 'integer',
      value: 'BYTES',
      help: 'maximum size of a write request',
      default: '1572864',
      min: 1,
    }),
    'max-txn-ops': machine({
      type: 'integer',
      help: 'maximum number of operations in a transaction',
      default: '128',
      min: 1,
    }),
    'max-concurrent-streams': machine({
      type: 'integer',
      help: 'maximum number of concurrent streams per connection, capped at 100000',
      default: '4294967295',
      min: 1,
      max: 2 ** 32 - 1,
    }),
    'grpc-transport': machine({
      type: 'text',
      value: 'NAME',
      help: 'gRPC server implementation (not in etcd): own, or grpc-js for the @grpc/grpc-js library, which needs more CPU',
      default: 'own',
      modes: [...MEMBER_MODES, 'up'],
      choices: TRANSPORT_NAMES,
    }),
    'grpc-keepalive-min-time': machine({
      type: 'duration',
      help: "minimum interval between a client's pings",
      default: '5s',
    }),
    'grpc-keepalive-interval': machine({
      type: 'duration',
      help: 'idle time after which the server pings a client (etcd: 2h); 0 disables pings',
      default: '30s',
    }),
    'grpc-keepalive-timeout': machine({
      type: 'duration',
      help: 'how long to wait for a ping response before closing the connection',
      default: '20s',
    }),
    'enable-lease-checkpoint': machine({
      type: 'switch',
      help: 'let a new leader continue with the remaining TTLs of leases',
    }),
    'watch-progress-notify-interval': machine({
      type: 'duration',
      help: 'interval between progress notifications to idle watchers; each compaction also sends one',
      default: '10m',
    }),
    'busy-poll': machine({
      type: 'duration',
      help: 'how long to poll for the next request of a client that reads in a loop (not in etcd); 0 disables polling',
      default: `${1000 * POLLING_LIMITS.usualWindowMs}us`,
      defaults: { server: '0', master: '0', embedded: '0' },
    }),
    'enable-grpc-gateway': machine({ type: 'switch', help: 'serve the API as JSON under /v3', default: 'true' }),
  },
);

const CLUSTER = settingsSection(
  { ...ETCD, group: 'Member: cluster' },
  {
    'initial-advertise-peer-urls': machine({
      type: 'urls',
      help: 'peer URLs to advertise to other members',
      derived: '--listen-peer-urls',
    }),
    'initial-cluster': machine({
      type: 'text',
      value: 'NAME=URL,...',
      help: 'names and peer URLs of all initial members',
      derived: 'this member only',
      managed: ['master'],
    }),
    'initial-cluster-state': machine({
      type: 'text',
      value: 'STATE',
      help: 'new, or existing to join a cluster to which this member has been added',
      default: 'new',
      managed: ['master'],
      choices: ['new', 'existing'],
    }),
    'initial-cluster-token': machine({
      type: 'text',
      help: 'token that makes the cluster and member IDs unique',
      default: 'etcd-cluster',
      managed: ['master'],
    }),
    'advertise-client-urls': machine({
      type: 'urls',
      help: 'client URLs to advertise',
      derived: '--listen-client-urls',
      allowsSockets: true,
    }),
    'strict-reconfig-check': machine({
      type: 'switch',
      help: 'reject membership changes that would cause a loss of quorum',
      default: 'true',
    }),
    'pre-vote': machine({
      type: 'switch',
      help: "run Raft's pre-vote phase, so that a rejoining member does not disrupt the leader",
      default: 'true',
    }),
    'auto-compaction-mode': machine({
      type: 'text',
      value: 'MODE',
      help: 'periodic (keep the history of a period) or revision (keep a number of revisions)',
      default: 'periodic',
      choices: ['periodic', 'revision'],
    }),
    'auto-compaction-retention': machine({
      type: 'text',
      value: 'AMOUNT',
      help: 'history to keep: hours or a duration such as 30m (periodic), or a number of revisions; 0 disables automatic compaction',
      default: '0',
    }),
  },
);

const MONITORING = settingsSection(
  { ...ETCD, group: 'Member: monitoring' },
  {
    'listen-metrics-urls': machine({ type: 'urls', help: 'additional URLs that serve /metrics and the health checks' }),
    'log-level': machine({
      type: 'text',
      value: 'LEVEL',
      help: 'minimum log level: debug, info, warn, error, panic or fatal',
      default: 'info',
    }),
    'log-format': machine({
      type: 'text',
      value: 'FORMAT',
      help: 'log format: json or console',
      default: 'json',
      choices: ['json', 'console'],
    }),
    'log-outputs': machine({
      type: 'list',
      help: 'log destinations: stderr, stdout, default (stderr) or file paths',
      default: 'default',
    }),
  },
);

const CORRUPTION = settingsSection(
  { ...ETCD, group: 'Member: corruption' },
  {
    'initial-corrupt-check': machine({
      type: 'switch',
      help: 'compare data with the other members before serving traffic',
    }),
    'corrupt-check-time': machine({
      type: 'duration',
      help: 'interval between data comparisons with the other members; 0 disables them',
      default: '0s',
    }),
    'compact-hash-check-enabled': machine({
      type: 'switch',
      help: 'compare the data with the other members after compactions',
    }),
    'compact-hash-check-time': machine({
      type: 'duration',
      help: 'interval between checks for a new compaction to compare',
      default: '1m',
    }),
  },
);

const USUAL_FILE = `${DEFAULT_CONFIG_FILE} if it exists; none reads no file`;

const OTHER = settingsSection(
  { ...ETCD, group: 'Member: other' },
  {
    'config-file': machine({
      type: 'file',
      help: 'YAML file with flag names as keys',
      keywords: ['none'],
      derived: { server: USUAL_FILE, master: USUAL_FILE },
    }),
    'feature-gates': cluster('api', {
      type: 'map',
      value: 'NAME=BOOL,...',
      help: "etcd's feature gates; InitialCorruptCheck, CompactHashCheck and LeaseCheckpoint are equivalent to their flags",
      unordered: true,
    }),
    'force-new-cluster': machine({
      type: 'switch',
      help: 'UNSAFE: start a new single-member cluster from the existing data',
    }),
    'unsafe-no-fsync': machine({ type: 'switch', help: 'UNSAFE: disable fsync; a machine crash loses data' }),
  },
);

const TAKEOVER = settingsSection(
  { ...ETCD, group: 'Member: takeover from etcd' },
  {
    'takeover-endpoints': machine({
      type: 'urls',
      help: 'client URLs of a running etcd to copy and forward writes to, until keelson takeover switch',
    }),
    'takeover-cacert': machine({ type: 'file', help: "CA bundle that verifies that etcd's certificates" }),
    'takeover-cert': machine({ type: 'file', help: 'client certificate for that etcd' }),
    'takeover-key': machine({ type: 'file', help: 'private key for --takeover-cert' }),
    'takeover-user-file': machine({
      type: 'file',
      help: "file with NAME:PASSWORD of a user with that etcd's root role",
      secret: true,
    }),
  },
);

/** Every flag of etcd 3.5 and 3.6, with etcd's defaults unless `help` says otherwise. */
export const MEMBER_SETTINGS = withEtcdCompatibility({
  ...MEMBER,
  ...CLUSTER,
  ...DECLARED_SETTINGS,
  ...MEMBER_SECURITY,
  ...ARCHIVE_SETTINGS,
  ...ARCHIVE_ENCRYPTION,
  ...RETENTION_SETTINGS,
  ...TAKEOVER,
  ...MONITORING,
  ...CORRUPTION,
  ...OTHER,
});
