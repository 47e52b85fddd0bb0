import { DEFAULT_NODE_PORTS, DEFAULT_SERVICE_RANGE } from '../../apiserver/allocation/service-network.ts';
import { ADDRESS_TYPES } from '../../apiserver/api/core/node-address.ts';
import { API_CONTROLLERS } from '../../apiserver/controllers/names.ts';
import { WORKLOAD_CONTROLLERS, WORKLOADS } from '../../workloads/names.ts';
import { AUDIT_FLAGS } from './audit-flags.ts';
import type { Flag } from './flag.ts';
import { FRONT_PROXY_FLAGS } from './front-proxy-options.ts';
import { IDENTITY_FLAGS } from './identity-flags.ts';

/** The flags of `keelson apiserver`: kube-apiserver's names. */
export const APISERVER_FLAGS: readonly Flag[] = [
  { name: 'bind-address', value: 'ADDRESS', help: 'address to listen on', default: '0.0.0.0' },
  { name: 'secure-port', value: 'PORT', help: 'port of the HTTPS API; 0 picks a free one', default: '6443' },
  {
    name: 'advertise-address',
    value: 'ADDRESS',
    help: 'where Pods reach this server: its endpoint in the Service kubernetes, and one more address for the serving certificate (default: --bind-address, or an address of this machine when that is no single one or a loopback address)',
  },
  { name: 'external-hostname', value: 'HOST', help: 'one more name for the serving certificate' },
  {
    name: 'cert-dir',
    value: 'DIR',
    help: 'directory for generated certificates and keys',
    default: './keelson-pki',
  },
  { name: 'tls-cert-file', value: 'FILE', help: 'serving certificate (default: made, with a CA in --cert-dir)' },
  { name: 'tls-private-key-file', value: 'FILE', help: 'its private key' },
  { name: 'tls-min-version', value: 'VERSION', help: 'VersionTLS12 or VersionTLS13', default: 'VersionTLS12' },
  { name: 'tls-cipher-suites', value: 'NAMES', help: "ciphers of TLS 1.2, by Go's names" },
  { name: 'client-ca-file', value: 'FILE', help: 'CA of client certificates (default: the one in --cert-dir)' },
  {
    name: 'root-ca-file',
    value: 'FILE',
    help: 'CA by which Pods trust the API servers, published as kube-root-ca.crt (default: the known CA that signed the serving certificate)',
  },
  ...FRONT_PROXY_FLAGS,
  { name: 'token-auth-file', value: 'FILE', help: 'static tokens: token,user,uid,"group1,group2"' },
  {
    name: 'anonymous-auth',
    help: 'requests without credentials are system:anonymous; always false with AlwaysAllow',
    default: 'true',
  },
  {
    name: 'enable-bootstrap-token-auth',
    help: 'Secrets of the type bootstrap.kubernetes.io/token in kube-system hold tokens with which nodes join',
    default: 'false',
  },
  {
    name: 'service-account-key-file',
    value: 'FILE',
    help: 'keys that service-account tokens are verified with; repeatable',
    repeatable: true,
  },
  { name: 'service-account-signing-key-file', value: 'FILE', help: 'key that signs service-account tokens' },
  {
    name: 'service-account-issuer',
    value: 'URL',
    help: 'issuer of service-account tokens; repeatable, the first one signs',
    default: 'https://kubernetes.default.svc.cluster.local',
    repeatable: true,
  },
  { name: 'service-account-jwks-uri', value: 'URL', help: 'URL at which other services find the public keys' },
  {
    name: 'service-account-max-token-expiration',
    value: 'DURATION',
    help: 'longest life of a token; 0: no bound',
    default: '0',
  },
  { name: 'api-audiences', value: 'NAMES', help: 'audiences a token may be for (default: the issuers)' },
  {
    name: 'authorization-mode',
    value: 'MODES',
    help: 'RBAC, Node, Webhook, AlwaysAllow, AlwaysDeny; asked in this order',
    default: 'RBAC',
  },
  { name: 'allow-privileged', help: 'allow privileged and host process containers', default: 'true' },
  { name: 'enable-admission-plugins', value: 'NAMES', help: 'more admission plugins' },
  { name: 'disable-admission-plugins', value: 'NAMES', help: 'fewer admission plugins' },
  {
    name: 'service-cluster-ip-range',
    value: 'CIDRS',
    help: 'range that Services get their addresses from; for dual stack two, one of IPv4 and one of IPv6, separated by a comma',
    default: DEFAULT_SERVICE_RANGE,
  },
  {
    name: 'service-node-port-range',
    value: 'PORTS',
    help: 'ports of the nodes that Services may get',
    default: DEFAULT_NODE_PORTS,
  },
  {
    name: 'endpoint-reconciler-type',
    value: 'TYPE',
    help: 'lease: this server keeps its endpoint in the Service kubernetes (master-count does the same); none: it does not',
    default: 'lease',
  },
  {
    name: 'runtime-config',
    value: 'VERSIONS',
    help: 'groups, versions or resources to serve or not: batch=false, batch/v1beta1=true, v1/secrets=false, api/beta=true …; old versions: CronJob, PodDisruptionBudget, EndpointSlice as v1beta1',
  },
  {
    name: 'kubelet-client-certificate',
    value: 'FILE',
    help: 'certificate shown to kubelets, for logs, exec and port-forward',
  },
  { name: 'kubelet-client-key', value: 'FILE', help: 'its private key' },
  {
    name: 'kubelet-certificate-authority',
    value: 'FILE',
    help: "CA of kubelets' certificates (default: they are not verified)",
  },
  {
    name: 'kubelet-preferred-address-types',
    value: 'TYPES',
    help: 'kinds of addresses at which kubelets are reached, best first',
    default: ADDRESS_TYPES.join(','),
  },
  {
    name: 'admission-control-config-file',
    value: 'FILE',
    help: 'configuration of admission plugins (EventRateLimit, ImagePolicyWebhook, MutatingAdmissionWebhook, PodNodeSelector, PodSecurity, PodTolerationRestriction, ResourceQuota, ValidatingAdmissionWebhook)',
  },
  {
    name: 'default-not-ready-toleration-seconds',
    value: 'N',
    help: 'how long Pods stay on a node that is not ready',
    default: '300',
  },
  {
    name: 'default-unreachable-toleration-seconds',
    value: 'N',
    help: 'how long Pods stay on a node that is unreachable',
    default: '300',
  },
  {
    name: 'enable-priority-and-fairness',
    help: 'queue requests by FlowSchemas and priority levels, which share the sum of the next two limits; false: each of the two is a limit of its own',
    default: 'true',
  },
  { name: 'max-requests-inflight', value: 'N', help: 'reads at once; 0: no bound', default: '400' },
  { name: 'max-mutating-requests-inflight', value: 'N', help: 'writes at once; 0: no bound', default: '200' },
  {
    name: 'controllers',
    value: 'NAMES',
    help: `names; * stands for ${API_CONTROLLERS.join(', ')}; ${WORKLOADS} for ${WORKLOAD_CONTROLLERS.join(', ')}; -NAME leaves one out`,
    default: '*',
  },
  {
    name: 'simulated-nodes',
    value: 'N',
    help: 'nodes that exist in the API only, at most 10,000; their Pods change status as on real nodes, but no container runs',
    default: '0',
  },
  {
    name: 'simulation-file',
    value: 'FILE',
    help: 'YAML that says how the Pods on simulated nodes behave',
  },
  {
    name: 'admin-kubeconfig',
    value: 'FILE',
    help: 'where a kubeconfig for the administrator is written (default: CERT-DIR/admin.kubeconfig; none: nowhere)',
  },
  {
    name: 'etcd-compaction-interval',
    value: 'DURATION',
    help: "how often the store's history is compacted; 0: never",
    default: '5m',
  },
  {
    name: 'encryption-provider-config',
    value: 'FILE',
    help: 'what is encrypted in the store, and with which keys (EncryptionConfiguration)',
  },
  {
    name: 'encryption-provider-config-automatic-reload',
    help: 'read that file again when it changes',
    default: 'false',
  },
  ...IDENTITY_FLAGS,
  ...AUDIT_FLAGS,
  { name: 'log-level', value: 'LEVEL', help: 'debug, info, warn, error, panic or fatal', default: 'info' },
  only('storage-backend', 'etcd3'),
  only('insecure-port', '0'),
  only('authorization-policy-file'),
  only('egress-selector-config-file'),
  only('service-account-signing-endpoint'),

  ...idleFlags(),
];

/** Where the store is; `keelson server` has its own. */
export const STORE_FLAGS: readonly Flag[] = [
  { name: 'etcd-servers', value: 'URLS', help: 'the store: Keelson members or an etcd cluster (required)' },
  { name: 'etcd-cafile', value: 'FILE', help: "CA of the store's certificates" },
  { name: 'etcd-certfile', value: 'FILE', help: 'certificate shown to the store' },
  { name: 'etcd-keyfile', value: 'FILE', help: 'its private key' },
];
export const PREFIX_FLAG: Flag = {
  name: 'etcd-prefix',
  value: 'PREFIX',
  help: 'prefix of all keys',
  default: '/registry',
};

function only(name: string, ...values: readonly string[]): Flag {
  return { name, help: '', only: values, value: 'VALUE' };
}

/** Flags that manifests and test environments of kube-apiserver carry, about what is not served here. */
function idleFlags(): readonly Flag[] {
  const switches = [
    'enable-aggregator-routing',
    'profiling',
    'logtostderr',
    'alsologtostderr',
    'enable-garbage-collector',
    'contention-profiling',
  ];
  const valued = [
    'apiserver-count',
    'feature-gates',
    'insecure-bind-address',
    'storage-media-type',
    'default-watch-cache-size',
    'watch-cache-sizes',
    'v',
    'vmodule',
    'tracing-config-file',
    'goaway-chance',
    'kubernetes-service-node-port',
    'etcd-count-metric-poll-period',
  ];
  return [
    ...switches.map((name) => ({ name, help: '', idle: true })),
    ...valued.map((name) => ({ name, help: '', idle: true, value: 'VALUE' })),
  ];
}
