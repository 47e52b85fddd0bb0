/** What becomes of every flag, variable and configuration key of a kubeadm master's programs. */
import { rowOf } from '../../config/setting.ts';
import { APISERVER_SETTINGS } from '../../config/table/apiserver.ts';
import { CONTROLLER_SETTINGS } from '../../config/table/controllers.ts';
import type { Component } from './manifests.ts';

/**
 * - `carried`: it becomes the master's setting of the same name.
 * - `harmless`: it is dropped, and nothing that users rely on changes.
 * - `noted`: it is dropped, and the check says so.
 * - `reported`: a controller manager or a scheduler keeps running for it. Otherwise the user must accept its loss.
 * - `blocked`: it must be removed.
 */
export type Fate = 'carried' | 'harmless' | 'noted' | 'reported' | 'blocked';

/**
 * Options with one fate, separated by whitespace. An option is a flag, `$VARIABLE`, `spec.FIELD` of the Pod, or
 * `config.KEY` of the scheduler's file. With `=VALUE|VALUE`, it is harmless at these values.
 */
export type Group = readonly [fate: Fate, why: string, options: string];

/** The fate of one option. */
export interface Rule {
  readonly fate: Fate;
  readonly why: string;
  /** The values at which it is harmless. */
  readonly unless: readonly string[];
}

const SAME = 'the setting of the same name';
const OWN_LOG = 'masters have their own log and metrics';
const NO_TRACES = 'no traces are collected';

/** The variables that Keelson reads from its own environment. */
export const INHERITED_VARIABLES =
  '$HTTP_PROXY $HTTPS_PROXY $NO_PROXY $http_proxy $https_proxy $no_proxy $SSL_CERT_FILE $SSL_CERT_DIR';

const OF_ALL: readonly Group[] = [
  ['harmless', 'the program would exit', 'help version'],
  [
    'harmless',
    "they tune Go's runtime and clients, or describe the Pod",
    `$GOMAXPROCS $GOGC $GOMEMLIMIT $GOTRACEBACK $TZ $HOME $PATH $POD_NAME $POD_NAMESPACE $POD_IP $NODE_NAME
    $HTTP2_PING_TIMEOUT_SECONDS $HTTP2_READ_IDLE_TIMEOUT_SECONDS $KUBE_CACHE_MUTATION_DETECTOR`,
  ],
  ['reported', 'it can change cryptography and the parsing of certificates', '$GODEBUG'],
  [
    'reported',
    'a master is a process on the machine, without the rest of the Pod',
    'spec.containers spec.initContainers spec.hostAliases spec.dnsConfig spec.envFrom',
  ],
];

const LOGGING = `v vmodule logging-format log-flush-frequency log-text-info-buffer-size log-text-split-stream
  log-json-info-buffer-size log-json-split-stream profiling contention-profiling allow-metric-labels
  allow-metric-labels-manifest disabled-metrics show-hidden-metrics-for-version`;

/** A name with the prefix `experimental-` has the fate of the name without it. */
const ETCD: readonly Group[] = [
  [
    'carried',
    SAME,
    `quota-backend-bytes max-request-bytes max-txn-ops max-concurrent-streams heartbeat-interval election-timeout
    auto-compaction-mode auto-compaction-retention watch-progress-notify-interval grpc-keepalive-min-time
    grpc-keepalive-interval grpc-keepalive-timeout enable-grpc-gateway cipher-suites client-crl-file cors
    host-whitelist auth-token-ttl bcrypt-cost`,
  ],
  [
    'harmless',
    'masters manage the addresses, certificates and membership of their store',
    `name data-dir config-file listen-client-urls listen-client-http-urls listen-peer-urls advertise-client-urls
    initial-advertise-peer-urls initial-cluster initial-cluster-state initial-cluster-token strict-reconfig-check
    pre-vote max-learners cert-file key-file trusted-ca-file client-cert-file client-key-file auto-tls
    self-signed-cert-validity peer-cert-file peer-key-file peer-trusted-ca-file peer-client-cert-auth
    peer-client-cert-file peer-client-key-file peer-crl-file peer-cert-allowed-cn peer-cert-allowed-hostname
    peer-skip-client-san-verification peer-auto-tls discovery discovery-fallback discovery-proxy discovery-srv
    discovery-srv-name discovery-token discovery-endpoints discovery-cert discovery-key discovery-cacert discovery-user
    discovery-password discovery-dial-timeout discovery-request-timeout discovery-keepalive-time
    discovery-keepalive-timeout discovery-insecure-transport discovery-insecure-skip-tls-verify`,
  ],
  [
    'harmless',
    "they tune etcd's storage, network and checks, for which members have their own",
    `snapshot-count snapshot-catchup-entries max-snapshots max-wals initial-election-tick-advance memory-mlock
    backend-bbolt-freelist-type backend-batch-interval backend-batch-limit txn-mode-write-with-shared-buffer
    compaction-batch-limit compaction-sleep-interval bootstrap-defrag-threshold-megabytes stop-grpc-service-on-defrag
    socket-reuse-address socket-reuse-port raft-read-timeout raft-write-timeout downgrade-check-time unsafe-no-fsync
    initial-corrupt-check corrupt-check-time compact-hash-check-enabled compact-hash-check-time enable-lease-checkpoint
    enable-lease-checkpoint-persist feature-gates $ETCD_UNSUPPORTED_ARCH`,
  ],
  [
    'harmless',
    OWN_LOG,
    `logger log-level log-format log-outputs enable-log-rotation log-rotation-config-json metrics enable-pprof
    warning-apply-duration warning-unary-request-duration`,
  ],
  [
    'harmless',
    'they belong to a feature that is reported if it is on, or to other programs',
    `v2-deprecation proxy-failure-wait proxy-refresh-interval proxy-dial-timeout proxy-write-timeout proxy-read-timeout
    distributed-tracing-address distributed-tracing-service-name distributed-tracing-instance-id
    distributed-tracing-sampling-rate $ETCDCTL_API $ETCDCTL_ENDPOINTS $ETCDCTL_CACERT $ETCDCTL_CERT $ETCDCTL_KEY
    ${INHERITED_VARIABLES}`,
  ],
  ['noted', "this port closes; scrape the masters' metrics instead", 'listen-metrics-urls=http://127.0.0.1:2381|'],
  ['reported', NO_TRACES, 'enable-distributed-tracing=false'],
  ['reported', "etcd's v2 store is not implemented", 'enable-v2=false enable-v2v3= proxy=off'],
  [
    'reported',
    'the store admits every client certificate of its CA, and no other client',
    'client-cert-auth=true client-cert-allowed-hostname=',
  ],
  ['reported', "the store has the API server's versions of TLS", 'tls-min-version=TLS1.2| tls-max-version=TLS1.3|'],
  ['reported', 'the store issues simple tokens', 'auth-token=simple'],
  ['reported', 'keelson adopt --revert cannot restore an etcd with this flag', 'wal-dir='],
  ['reported', 'etcd would drop its other members again if you went back', 'force-new-cluster=false'],
];

/** The fate of any other flag follows from the API server's settings. */
const API_SERVER: readonly Group[] = [
  [
    'harmless',
    "they become the masters' keys and store",
    `etcd-servers etcd-cafile etcd-certfile etcd-keyfile client-ca-file tls-cert-file tls-private-key-file cert-dir
    service-account-key-file service-account-signing-key-file`,
  ],
  ['harmless', OWN_LOG, `${LOGGING} debug-socket-path etcd-count-metric-poll-period etcd-db-metric-poll-interval`],
  [
    'harmless',
    "they tune kube-apiserver's caches, storage and connections, for which Keelson has its own",
    `watch-cache default-watch-cache-size watch-cache-sizes storage-initialization-timeout storage-media-type
    delete-collection-workers lease-reuse-duration-seconds kubelet-timeout kubelet-read-only-port goaway-chance
    enable-aggregator-routing apiserver-count shutdown-send-retry-after shutdown-watch-termination-grace-period
    permit-address-sharing peer-advertise-ip peer-advertise-port peer-ca-file coordinated-leadership-lease-duration
    coordinated-leadership-renew-deadline coordinated-leadership-retry-period watch-cache-max-events`,
  ],
  ['reported', NO_TRACES, 'tracing-config-file='],
  ['reported', "the machine's log files are not served", 'enable-logs-handler=false'],
  ['reported', 'the Service kubernetes gets no node port', 'kubernetes-service-node-port=0'],
  ['reported', 'each kubelet is reached at the port that its node reports', 'kubelet-port=10250'],
  ['reported', 'redirects of aggregated servers are always rejected', 'aggregator-reject-forwarding-redirect=true'],
  ['reported', 'the garbage collector runs unless --controllers disables it', 'enable-garbage-collector=true'],
  [
    'reported',
    'a master has the API and the features of exactly one release',
    'min-compatibility-version= emulation-forward-compatible=false runtime-config-emulation-forward-compatible=false',
  ],
  ['reported', "it is not taken over; give keelson's environment the same value", INHERITED_VARIABLES],
  ['blocked', 'only one etcd can be taken over', 'etcd-servers-overrides='],
  ['blocked', 'the other containers would stop; give them a Pod of their own', 'spec.containers'],
];

const OF_CONTROLLERS: readonly Group[] = [
  [
    'harmless',
    "they configure the program's own port, lease and connection to the API",
    `kubeconfig master kube-api-burst kube-api-qps kube-api-content-type secure-port cert-dir disable-http2-serving
    http2-max-streams-per-connection permit-address-sharing permit-port-sharing tls-cert-file tls-private-key-file
    tls-cipher-suites tls-curve-preferences tls-min-version tls-sni-cert-key client-ca-file authentication-kubeconfig
    authentication-skip-lookup authentication-token-webhook-cache-ttl authentication-tolerate-lookup-failure
    requestheader-allowed-names requestheader-client-ca-file requestheader-extra-headers-prefix
    requestheader-group-headers requestheader-uid-headers requestheader-username-headers authorization-kubeconfig
    authorization-always-allow-paths authorization-webhook-cache-authorized-ttl
    authorization-webhook-cache-unauthorized-ttl leader-elect-lease-duration leader-elect-renew-deadline
    leader-elect-retry-period leader-elect-resource-lock leader-elect-recovery-deadline ${INHERITED_VARIABLES}`,
  ],
  ['harmless', OWN_LOG, LOGGING],
  ['noted', "this port closes; scrape the masters' metrics instead", 'bind-address=127.0.0.1|::1'],
  ['reported', "a changed gate differs from the API server's, or Keelson ignores it", 'feature-gates'],
  ['reported', "it differs from the API server's", 'emulated-version min-compatibility-version'],
  [
    'blocked',
    "it must hold its usual lease, or Keelson's own would run beside it",
    'leader-elect=true leader-elect-resource-namespace=kube-system',
  ],
];

const signers = (file: string): string =>
  ['', 'kube-apiserver-client-', 'kubelet-client-', 'kubelet-serving-', 'legacy-unknown-']
    .map((signer) => `cluster-signing-${signer}${file}`)
    .join(' ');

const workers = (names: string): string => names.replace(/\S+/g, 'concurrent-$&-syncs');

const MANAGER: readonly Group[] = [
  [
    'carried',
    SAME,
    `cluster-cidr allocate-node-cidrs node-cidr-mask-size node-cidr-mask-size-ipv4 node-cidr-mask-size-ipv6
    node-monitor-grace-period node-startup-grace-period node-eviction-rate secondary-node-eviction-rate
    unhealthy-zone-threshold large-cluster-size-threshold disable-force-detach-on-timeout terminated-pod-gc-threshold
    root-ca-file ${Object.keys(CONTROLLER_SETTINGS).join(' ')}`,
  ],
  [
    'harmless',
    "Keelson's controllers use the API server's keys and ranges, and their own service accounts",
    `${signers('key-file')} service-account-private-key-file service-cluster-ip-range use-service-account-credentials`,
  ],
  [
    'harmless',
    "they set the pace and the batches of work, for which Keelson's controllers have their own",
    `${workers(`cron-job daemonset deployment device-taint-eviction disruption endpoint ephemeralvolume gc
    horizontal-pod-autoscaler job namespace rc replicaset resource-quota resourceclaim service service-endpoint
    serviceaccount-token statefulset ttl-after-finished validating-admission-policy-status`)}
    mirroring-concurrent-service-endpoint-syncs controller-start-interval controller-shutdown-timeout min-resync-period
    node-monitor-period node-sync-period namespace-sync-period resource-quota-sync-period pvclaimbinder-sync-period
    attach-detach-reconcile-sync-period disable-attach-detach-reconcile-sync endpoint-updates-batch-period
    endpointslice-updates-batch-period mirroring-endpointslice-updates-batch-period max-endpoints-per-slice`,
  ],
  [
    'harmless',
    'only a cloud-controller-manager acts on them',
    `cloud-config cluster-name configure-cloud-routes route-reconciliation-period external-cloud-volume-plugin
    allow-untagged-cloud enable-leader-migration leader-migration-config`,
  ],
  [
    'noted',
    'FlexVolume drivers stop working if they attach volumes; drivers that only mount keep working',
    'flex-volume-plugin-dir',
  ],
  ['noted', 'classes with the provisioner kubernetes.io/host-path get no volumes', 'enable-hostpath-provisioner=false'],
  ['reported', 'Keelson lacks a controller that it enables, or cannot disable the same ones', 'controllers'],
  ['reported', "it is not the cluster's CA", signers('cert-file')],
  [
    'reported',
    "Keelson's controllers lack this feature",
    `cloud-provider=external| cidr-allocator-type=RangeAllocator enable-garbage-collector=true
    enable-dynamic-provisioning=true mirroring-max-endpoints-per-subset=1000 legacy-service-account-token-clean-up-period
    pv-recycler-increment-timeout-nfs pv-recycler-minimum-timeout-hostpath pv-recycler-minimum-timeout-nfs
    pv-recycler-pod-template-filepath-hostpath pv-recycler-pod-template-filepath-nfs
    pv-recycler-timeout-increment-hostpath`,
  ],
  ['blocked', 'it must hold its usual lease', 'leader-elect-resource-name=kube-controller-manager'],
];

const SCHEDULER: readonly Group[] = [
  [
    'harmless',
    "they set the pace of work, or configure the program's own port, lease and connection",
    `config write-config-to pod-max-in-unschedulable-pods-duration config.apiVersion config.kind config.clientConnection
    config.parallelism config.enableProfiling config.enableContentionProfiling config.podInitialBackoffSeconds
    config.podMaxBackoffSeconds config.delayCacheUntilActive config.leaderElection.leaseDuration
    config.leaderElection.renewDeadline config.leaderElection.retryPeriod config.leaderElection.resourceLock`,
  ],
  ['noted', 'in a large cluster, another share of the nodes is compared', 'config.percentageOfNodesToScore=0'],
  [
    'reported',
    "Keelson's scheduler has one profile, and takes over only its scoring strategy and default constraints",
    'config.profiles=[]|[{}]|[{"schedulerName":"default-scheduler"}] config.extenders=[]',
  ],
  [
    'blocked',
    'it must hold its usual lease',
    `leader-elect-resource-name=kube-scheduler config.leaderElection.leaderElect=true
    config.leaderElection.resourceName=kube-scheduler config.leaderElection.resourceNamespace=kube-system`,
  ],
];

/** The table by the programs that a part applies to. For one program, a later part overrides an earlier one. */
export const FLAG_TABLE: readonly (readonly [programs: readonly Component[], groups: readonly Group[]])[] = [
  [['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'], OF_ALL],
  [['etcd'], ETCD],
  [['kube-apiserver'], API_SERVER],
  [['kube-controller-manager', 'kube-scheduler'], OF_CONTROLLERS],
  [['kube-controller-manager'], MANAGER],
  [['kube-scheduler'], SCHEDULER],
];

/** Returns the rules of a group by the names of its options. */
export const rulesOf = ([fate, why, options]: Group): readonly (readonly [name: string, rule: Rule])[] =>
  options.split(/\s+/).map((option) => {
    const [name = '', values] = option.split(/=(.*)/);
    return [name, { fate, why, unless: values?.split('|') ?? [] }];
  });

const RULES: ReadonlyMap<string, Rule> = new Map(
  FLAG_TABLE.flatMap(([programs, groups]) =>
    programs.flatMap((program) => groups.flatMap(rulesOf).map(([name, rule]) => [`${program} ${name}`, rule] as const)),
  ),
);

/** Returns the fate of an option, or undefined if it is unknown. */
export function ruleOf(program: Component, name: string): Rule | undefined {
  const rule = RULES.get(`${program} ${name}`);
  const row = program === 'kube-apiserver' ? rowOf(APISERVER_SETTINGS, name) : undefined;
  if (rule !== undefined || row === undefined || row.ignored) return rule;
  if (row.only === undefined) return { fate: 'carried', why: SAME, unless: [] };
  return { fate: 'blocked', why: `it is not supported: ${row.why}`, unless: row.only };
}

/** Returns an option as findings and the manual write it. */
export const labelOf = (name: string): string => (/[$.]/.test(name) ? name.replace('$', '') : `--${name}`);
