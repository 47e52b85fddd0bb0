import { DEFAULT_NODE_PORTS, DEFAULT_SERVICE_RANGE } from '../../apiserver/allocation/service-network.ts';
import { ADDRESS_TYPES } from '../../apiserver/api/core/node-address.ts';
import { API_CONTROLLERS } from '../../apiserver/controllers/names.ts';
import { WORKLOAD_CONTROLLERS, WORKLOADS } from '../../workloads/names.ts';
import type { Flag } from '../flag.ts';
import { AUDIT_FLAGS } from './audit-flags.ts';
import { APISERVER_FLAGS_WITHOUT_EFFECT } from './flags-without-effect.ts';
import { FRONT_PROXY_FLAGS } from './front-proxy-options.ts';
import { IDENTITY_FLAGS } from './identity-flags.ts';
import { TUNING_FLAGS } from './tuning-flags.ts';

/** The flags of `keelson apiserver`: kube-apiserver's names. */
export const APISERVER_FLAGS: readonly Flag[] = [
  { name: 'bind-address', value: 'ADDRESS', help: 'address to listen on', default: '0.0.0.0' },
  { name: 'secure-port', value: 'PORT', help: 'port of the HTTPS API; 0 picks a free one', default: '6443' },
  {
    name: 'advertise-address',
    value: 'ADDRESS',
    help: 'address at which Pods reach this server; used for its endpoint in the kubernetes Service and added to the serving certificate (default: --bind-address, or an address of this machine if that is a wildcard or loopback address)',
  },
  { name: 'external-hostname', value: 'HOST', help: 'additional host name for the serving certificate' },
  {
    name: 'cert-dir',
    value: 'DIR',
    help: 'directory for generated certificates and keys',
    default: './keelson-pki',
  },
  { name: 'tls-cert-file', value: 'FILE', help: 'serving certificate (default: generated, with a CA in --cert-dir)' },
  { name: 'tls-private-key-file', value: 'FILE', help: 'private key for --tls-cert-file' },
  { name: 'tls-min-version', value: 'VERSION', help: 'VersionTLS12 or VersionTLS13', default: 'VersionTLS12' },
  { name: 'tls-cipher-suites', value: 'NAMES', help: 'allowed TLS 1.2 cipher suites, by their Go names' },
  {
    name: 'client-ca-file',
    value: 'FILE',
    help: 'CA bundle that verifies client certificates (default: the CA in --cert-dir)',
  },
  {
    name: 'root-ca-file',
    value: 'FILE',
    help: 'CA bundle that Pods use to verify the API servers, published as kube-root-ca.crt (default: the known CA that signed the serving certificate)',
  },
  ...FRONT_PROXY_FLAGS,
  { name: 'token-auth-file', value: 'FILE', help: 'CSV file of static tokens: token,user,uid,"group1,group2"' },
  {
    name: 'anonymous-auth',
    help: 'treat requests without credentials as system:anonymous; always false with AlwaysAllow',
    default: 'true',
  },
  {
    name: 'enable-bootstrap-token-auth',
    help: 'authenticate joining nodes with tokens from Secrets of type bootstrap.kubernetes.io/token in kube-system',
    default: 'false',
  },
  {
    name: 'service-account-key-file',
    value: 'FILE',
    help: 'keys that verify service-account tokens; repeatable',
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
  {
    name: 'service-account-jwks-uri',
    value: 'URL',
    help: 'URL of the public keys, as published in the discovery document',
  },
  {
    name: 'service-account-max-token-expiration',
    value: 'DURATION',
    help: 'maximum lifetime of a service-account token; 0 means no limit',
    default: '0',
  },
  {
    name: 'service-account-extend-token-expiration',
    help: "keep the tokens of Pods' default volumes valid for a year, or for the maximum lifetime if that is shorter",
    default: 'true',
  },
  { name: 'api-audiences', value: 'NAMES', help: 'accepted token audiences (default: the issuers)' },
  {
    name: 'authorization-mode',
    value: 'MODES',
    help: 'authorizers, consulted in the given order: RBAC, Node, Webhook, AlwaysAllow, AlwaysDeny',
    default: 'RBAC',
  },
  { name: 'allow-privileged', help: 'allow privileged and host process containers', default: 'true' },
  { name: 'enable-admission-plugins', value: 'NAMES', help: 'admission plugins to enable in addition to the defaults' },
  { name: 'disable-admission-plugins', value: 'NAMES', help: 'default admission plugins to disable' },
  {
    name: 'service-cluster-ip-range',
    value: 'CIDRS',
    help: 'CIDR range for Service cluster IPs; for dual stack, an IPv4 and an IPv6 range separated by a comma',
    default: DEFAULT_SERVICE_RANGE,
  },
  {
    name: 'service-node-port-range',
    value: 'PORTS',
    help: 'port range for NodePort Services',
    default: DEFAULT_NODE_PORTS,
  },
  {
    name: 'endpoint-reconciler-type',
    value: 'TYPE',
    help: "lease or master-count: maintain this server's endpoint in the kubernetes Service; none: do not",
    default: 'lease',
  },
  {
    name: 'runtime-config',
    value: 'VERSIONS',
    help: 'groups, versions or resources to enable or disable: batch=false, batch/v1beta1=true, v1/secrets=false, api/beta=true …; old versions: CronJob, PodDisruptionBudget, EndpointSlice as v1beta1',
  },
  {
    name: 'kubelet-client-certificate',
    value: 'FILE',
    help: 'client certificate for kubelet connections (logs, exec and port-forward)',
  },
  { name: 'kubelet-client-key', value: 'FILE', help: 'private key for --kubelet-client-certificate' },
  {
    name: 'kubelet-certificate-authority',
    value: 'FILE',
    help: 'CA bundle that verifies kubelet certificates (default: no verification)',
  },
  {
    name: 'kubelet-preferred-address-types',
    value: 'TYPES',
    help: 'node address types for kubelet connections, in order of preference',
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
    help: 'queue requests by FlowSchema and priority level, sharing the sum of the two in-flight limits; if false, each limit applies separately',
    default: 'true',
  },
  {
    name: 'max-requests-inflight',
    value: 'N',
    help: 'maximum number of concurrent read requests; 0 means no limit',
    default: '400',
  },
  {
    name: 'max-mutating-requests-inflight',
    value: 'N',
    help: 'maximum number of concurrent mutating requests; 0 means no limit',
    default: '200',
  },
  {
    name: 'controllers',
    value: 'NAMES',
    help: `controllers to run; * stands for ${API_CONTROLLERS.join(', ')}; ${WORKLOADS} for ${WORKLOAD_CONTROLLERS.join(', ')}; -NAME disables one`,
    default: '*',
  },
  {
    name: 'simulated-nodes',
    value: 'N',
    help: 'number of nodes that exist only in the API, at most 10,000; their Pods change status as on real nodes, but no container runs',
    default: '0',
  },
  {
    name: 'simulation-file',
    value: 'FILE',
    help: 'YAML file with rules for the behavior of Pods on simulated nodes',
  },
  {
    name: 'admin-kubeconfig',
    value: 'FILE',
    help: "path to write the administrator's kubeconfig to; none disables it (default: CERT-DIR/admin.kubeconfig)",
  },
  {
    name: 'etcd-servers-overrides',
    value: 'LIST',
    repeatable: true,
    help: 'other stores for built-in resources, as GROUP/RESOURCE#URL;URL: /events#https://10.0.0.4:2379',
  },
  {
    name: 'etcd-compaction-interval',
    value: 'DURATION',
    help: "interval between compactions of the store's history; 0 disables compaction",
    default: '5m',
  },
  {
    name: 'encryption-provider-config',
    value: 'FILE',
    help: 'EncryptionConfiguration file: the resources to encrypt in the store, and the keys',
  },
  {
    name: 'encryption-provider-config-automatic-reload',
    help: 'reload --encryption-provider-config when it changes',
    default: 'false',
  },
  ...TUNING_FLAGS,
  ...IDENTITY_FLAGS,
  ...AUDIT_FLAGS,
  {
    name: 'log-level',
    value: 'LEVEL',
    help: 'minimum log level: debug, info, warn, error, panic or fatal',
    default: 'info',
  },
  ...APISERVER_FLAGS_WITHOUT_EFFECT,
];

/** The flags of the store connection. `keelson server` has an embedded store and omits them. */
export const STORE_FLAGS: readonly Flag[] = [
  { name: 'etcd-servers', value: 'URLS', help: 'client URLs of the Keelson or etcd members (required)' },
  {
    name: 'etcd-prefer-first',
    help: 'send writes to the first of --etcd-servers while it works: the member on this machine',
    default: 'false',
  },
  { name: 'etcd-cafile', value: 'FILE', help: "CA bundle that verifies the store's certificates" },
  { name: 'etcd-certfile', value: 'FILE', help: 'client certificate for connections to the store' },
  { name: 'etcd-keyfile', value: 'FILE', help: 'private key for --etcd-certfile' },
];
export const PREFIX_FLAG: Flag = {
  name: 'etcd-prefix',
  value: 'PREFIX',
  help: 'prefix of all keys in the store',
  default: '/registry',
};
