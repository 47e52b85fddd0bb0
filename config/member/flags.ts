import { POLLING_LIMITS } from '../../io/node/polling.ts';
import { ARCHIVE_FLAGS } from '../backup-flags.ts';
import type { Flag } from '../flag.ts';
import { FLAGS_WITHOUT_EFFECT, RENAMED } from './flags-without-effect.ts';
import { GRPC_TRANSPORT_FLAG } from './grpc-transport.ts';

/** A group of flags with its heading. */
export interface FlagSection {
  readonly title: string;
  readonly flags: readonly Flag[];
}

/** The flags of `keelson member` that have an effect: etcd's names, and its defaults unless `help` says otherwise. */
export const MEMBER_SECTIONS: readonly FlagSection[] = [
  {
    title: 'Member',
    flags: [
      { name: 'name', value: 'NAME', help: 'name of this member', default: 'default' },
      { name: 'data-dir', value: 'DIR', help: 'path to the data directory (default: NAME.etcd)' },
      {
        name: 'wal-dir',
        value: 'DIR',
        help: 'separate directory for the write-ahead log, for example on a faster disk (default: in --data-dir)',
      },
      urls('listen-client-urls', 'URLs to listen on for client traffic', 'http://localhost:2379'),
      urls('listen-client-http-urls', 'URLs to listen on for HTTP; --listen-client-urls then serves gRPC only'),
      urls('listen-peer-urls', 'URLs to listen on for peer traffic', 'http://localhost:2380'),
      millis('heartbeat-interval', 'milliseconds between heartbeats', '100'),
      millis('election-timeout', 'milliseconds without a heartbeat before a follower starts an election', '1000'),
      count('snapshot-count', 'number of log entries that triggers a log truncation; 0 uses the default', '10000'),
      count(
        'snapshot-catchup-entries',
        'number of log entries kept after a truncation for slow followers; 0 uses the default',
        '5000',
      ),
      bytes(
        'quota-backend-bytes',
        'database size at which writes are rejected; 0 means 2 GiB, a negative value no limit',
        '0',
      ),
      bytes('max-request-bytes', 'maximum size of a write request', '1572864'),
      count('max-txn-ops', 'maximum number of operations in a transaction', '128'),
      count(
        'max-concurrent-streams',
        'maximum number of concurrent streams per connection, capped at 100000',
        '4294967295',
      ),
      GRPC_TRANSPORT_FLAG,
      duration('grpc-keepalive-min-time', "minimum interval between a client's pings", '5s'),
      duration(
        'grpc-keepalive-interval',
        'idle time after which the server pings a client (etcd: 2h); 0 disables pings',
        '30s',
      ),
      duration('grpc-keepalive-timeout', 'how long to wait for a ping response before closing the connection', '20s'),
      duration('watch-progress-notify-interval', 'interval between progress notifications to idle watchers', '10m'),
      duration(
        'busy-poll',
        'how long to poll for the next request of a client that reads in a loop (not in etcd); 0 disables polling and is the default of `keelson server`',
        `${1000 * POLLING_LIMITS.usualWindowMs}us`,
      ),
      { name: 'enable-grpc-gateway', help: 'serve the API as JSON under /v3', default: 'true' },
    ],
  },
  {
    title: 'Cluster',
    flags: [
      urls('initial-advertise-peer-urls', 'peer URLs to advertise to other members (default: --listen-peer-urls)'),
      {
        name: 'initial-cluster',
        value: 'NAME=URL,...',
        help: 'names and peer URLs of all initial members (default: this member only)',
      },
      {
        name: 'initial-cluster-state',
        value: 'STATE',
        help: 'new, or existing to join a cluster to which this member has been added',
        default: 'new',
      },
      {
        name: 'initial-cluster-token',
        value: 'TEXT',
        help: 'token that makes the cluster and member IDs unique',
        default: 'etcd-cluster',
      },
      urls('advertise-client-urls', 'client URLs to advertise (default: --listen-client-urls)'),
      {
        name: 'strict-reconfig-check',
        help: 'reject membership changes that would cause a loss of quorum',
        default: 'true',
      },
      {
        name: 'pre-vote',
        help: "run Raft's pre-vote phase, so that a rejoining member does not disrupt the leader",
        default: 'true',
      },
      {
        name: 'auto-compaction-mode',
        value: 'MODE',
        help: 'periodic (keep the history of a period) or revision (keep a number of revisions)',
        default: 'periodic',
      },
      {
        name: 'auto-compaction-retention',
        value: 'AMOUNT',
        help: 'history to keep: hours or a duration such as 30m (periodic), or a number of revisions; 0 disables automatic compaction',
        default: '0',
      },
    ],
  },
  {
    title: 'Security',
    flags: [
      file('cert-file', 'serving certificate for client connections'),
      file('key-file', 'private key for --cert-file'),
      file('trusted-ca-file', 'CA bundle that verifies client certificates; makes them mandatory'),
      { name: 'client-cert-auth', help: "authenticate clients as the user in their certificate's common name" },
      file('client-crl-file', 'revocation list for client certificates, PEM or DER'),
      names('client-cert-allowed-hostname', 'host names, one of which a client certificate must be valid for'),
      file('client-cert-file', 'certificate that etcd uses to connect to itself; validated but not used'),
      file('client-key-file', 'private key for --client-cert-file'),
      { name: 'auto-tls', help: 'generate a self-signed serving certificate if --cert-file is not set' },
      file('peer-cert-file', 'certificate for peer connections'),
      file('peer-key-file', 'private key for --peer-cert-file'),
      file('peer-trusted-ca-file', 'CA bundle that verifies peer certificates; makes them mandatory'),
      {
        name: 'peer-client-cert-auth',
        help: 'require certificates from peers; implied by --peer-trusted-ca-file',
      },
      file('peer-client-cert-file', 'client certificate for outgoing peer connections (default: --peer-cert-file)'),
      file('peer-client-key-file', 'private key for --peer-client-cert-file'),
      file('peer-crl-file', 'revocation list for peer certificates, PEM or DER'),
      names('peer-cert-allowed-cn', 'allowed common names of peer certificates'),
      names('peer-cert-allowed-hostname', 'host names, one of which a peer certificate must be valid for'),
      {
        name: 'peer-skip-client-san-verification',
        help: "do not check a peer's address against its certificate",
      },
      {
        name: 'peer-auto-tls',
        help: 'generate a self-signed peer certificate: traffic is encrypted, but peers are not authenticated',
      },
      {
        name: 'self-signed-cert-validity',
        value: 'YEARS',
        help: 'how long self-signed certificates are valid',
        default: '1',
      },
      names('cipher-suites', 'allowed TLS 1.2 cipher suites, by their Go names'),
      { name: 'tls-min-version', value: 'VERSION', help: 'TLS1.2 or TLS1.3', default: 'TLS1.2' },
      {
        name: 'tls-max-version',
        value: 'VERSION',
        help: 'maximum TLS version: TLS1.2 or TLS1.3 (default: the newest)',
      },
      names('cors', 'allowed origins of cross-origin requests, `*` or `none`; other origins get 403', '*'),
      names('host-whitelist', 'allowed Host header values for requests without TLS', '*'),
      {
        name: 'auth-token',
        value: 'TYPE',
        help: 'authentication token type: simple, or jwt,priv-key=FILE,sign-method=METHOD[,pub-key=FILE][,ttl=DURATION]',
        default: 'simple',
      },
      {
        name: 'auth-token-ttl',
        value: 'SECONDS',
        help: 'time after which an unused simple token expires',
        default: '300',
      },
      count('bcrypt-cost', 'bcrypt cost for password hashes, from 4 to 31', '10'),
    ],
  },
  { title: 'Continuous backup', flags: ARCHIVE_FLAGS },
  {
    title: 'Monitoring',
    flags: [
      urls('listen-metrics-urls', 'additional URLs that serve /metrics and the health checks'),
      {
        name: 'log-level',
        value: 'LEVEL',
        help: 'minimum log level: debug, info, warn, error, panic or fatal',
        default: 'info',
      },
      { name: 'log-format', value: 'FORMAT', help: 'log format: json or console', default: 'json' },
      names('log-outputs', 'log destinations: stderr, stdout, default (stderr) or file paths', 'default'),
    ],
  },
  {
    title: 'Corruption',
    flags: [
      { name: 'initial-corrupt-check', help: 'compare data with the other members before serving traffic' },
      duration('corrupt-check-time', 'interval between data comparisons with the other members; 0 disables them', '0s'),
      { name: 'compact-hash-check-enabled', help: 'compare the data with the other members after compactions' },
      duration('compact-hash-check-time', 'interval between checks for a new compaction to compare', '1m'),
    ],
  },
  {
    title: 'Other',
    flags: [
      {
        name: 'config-file',
        value: 'FILE',
        help: 'YAML file with flag names as keys; if set, all other flags and environment variables are ignored',
      },
      {
        name: 'feature-gates',
        value: 'NAME=BOOL,...',
        help: "etcd's feature gates; InitialCorruptCheck and CompactHashCheck are equivalent to the flags of the same names",
      },
      { name: 'force-new-cluster', help: 'UNSAFE: start a new single-member cluster from the existing data' },
      { name: 'unsafe-no-fsync', help: 'UNSAFE: disable fsync; a machine crash loses data' },
    ],
  },
];

/** Every flag of etcd 3.5 and 3.6. Each can also be set as ETCD_NAME in the environment or in --config-file. */
export const MEMBER_FLAGS: readonly Flag[] = withOldNames([
  ...MEMBER_SECTIONS.flatMap(({ flags }) => flags),
  ...FLAGS_WITHOUT_EFFECT,
]);

function withOldNames(flags: readonly Flag[]): readonly Flag[] {
  const old = [...RENAMED].flatMap(([name, renamed]): readonly Flag[] => {
    const flag = flags.find((each) => each.name === renamed);
    return flag === undefined ? [] : [{ name, renamed, help: '', ...(flag.value && { value: flag.value }) }];
  });
  return [...flags, ...old];
}

function urls(name: string, help: string, usual?: string): Flag {
  return { name, value: 'URLS', help, ...(usual && { default: usual }) };
}
function file(name: string, help: string): Flag {
  return { name, value: 'FILE', help };
}
function names(name: string, help: string, usual?: string): Flag {
  return { name, value: 'NAMES', help, ...(usual && { default: usual }) };
}
function duration(name: string, help: string, usual: string): Flag {
  return { name, value: 'DURATION', help, default: usual };
}
function millis(name: string, help: string, usual: string): Flag {
  return { name, value: 'MS', help, default: usual };
}
function bytes(name: string, help: string, usual: string): Flag {
  return { name, value: 'BYTES', help, default: usual };
}
function count(name: string, help: string, usual: string): Flag {
  return { name, value: 'N', help, default: usual };
}

/** Sections of etcd's YAML file, and the flags their keys stand for. */
export const YAML_SECTIONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'client-transport-security': {
    'cert-file': 'cert-file',
    'key-file': 'key-file',
    'client-cert-file': 'client-cert-file',
    'client-key-file': 'client-key-file',
    'client-cert-auth': 'client-cert-auth',
    'trusted-ca-file': 'trusted-ca-file',
    'auto-tls': 'auto-tls',
    'allowed-hostname': 'client-cert-allowed-hostname',
  },
  'peer-transport-security': {
    'cert-file': 'peer-cert-file',
    'key-file': 'peer-key-file',
    'client-cert-file': 'peer-client-cert-file',
    'client-key-file': 'peer-client-key-file',
    'client-cert-auth': 'peer-client-cert-auth',
    'trusted-ca-file': 'peer-trusted-ca-file',
    'auto-tls': 'peer-auto-tls',
    'allowed-cn': 'peer-cert-allowed-cn',
    'allowed-hostname': 'peer-cert-allowed-hostname',
    'skip-client-san-verification': 'peer-skip-client-san-verification',
  },
  'socket-options': { 'reuse-port': 'socket-reuse-port', 'reuse-address': 'socket-reuse-address' },
  'discovery-config': {
    token: 'discovery-token',
    endpoints: 'discovery-endpoints',
    'dial-timeout': 'discovery-dial-timeout',
    'request-timeout': 'discovery-request-timeout',
    'keepalive-time': 'discovery-keepalive-time',
    'keepalive-timeout': 'discovery-keepalive-timeout',
  },
};
