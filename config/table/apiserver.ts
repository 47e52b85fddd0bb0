import { DEFAULT_NODE_PORTS, DEFAULT_SERVICE_RANGE } from '../../apiserver/allocation/service-network.ts';
import { ADDRESS_TYPES } from '../../apiserver/api/core/node-address.ts';
import { API_CONTROLLERS } from '../../apiserver/controller-runner/names.ts';
import { WORKLOAD_CONTROLLERS, WORKLOADS } from '../../workloads/names.ts';
import { MAX_NODES } from '../../workloads/nodes/limits.ts';
import { cluster, machine, settingsSection } from '../setting.ts';
import { KUBE_COMPATIBILITY } from './apiserver-compatibility.ts';
import { AUDIT_SETTINGS } from './audit.ts';
import { AUTHENTICATION_SETTINGS } from './authentication.ts';
import { ADMISSION_SETTINGS, AUTHORIZATION_SETTINGS } from './authorization.ts';
import { ARCHIVE_SETTINGS } from './backup.ts';
import { CONTROLLER_SETTINGS } from './controllers.ts';
import { APISERVER_MODES, inClusters } from './modes.ts';
import { NODE_SETTINGS } from './nodes.ts';
import { RELEASE_ROW } from './release.ts';
import { LIMIT_SETTINGS, SERVING_SETTINGS } from './serving.ts';

/** kube-apiserver's default has only 254 addresses, and overlaps many private networks. */
const CLUSTER_SERVICE_RANGE = '10.96.0.0/16';

/** The settings that reach a store in another process. */
export const STORE_CONNECTION = settingsSection(
  { modes: ['apiserver'], group: 'Store' },
  {
    'etcd-servers': machine({ type: 'urls', help: 'client URLs of the Keelson or etcd members (required)' }),
    'etcd-prefer-first': machine({
      type: 'switch',
      help: 'send writes to the first of --etcd-servers while it works: the member on this machine',
    }),
    'etcd-cafile': machine({ type: 'file', help: "CA bundle that verifies the store's certificates" }),
    'etcd-certfile': machine({ type: 'file', help: 'client certificate for connections to the store' }),
    'etcd-keyfile': machine({ type: 'file', help: 'private key for --etcd-certfile' }),
  },
);

const STORE = settingsSection(
  { modes: APISERVER_MODES, group: 'Store' },
  {
    'etcd-prefix': cluster('storage', {
      type: 'text',
      value: 'PREFIX',
      help: 'prefix of all keys in the store',
      default: '/registry',
      managed: ['up'],
    }),
    'etcd-servers-overrides': cluster('storage', {
      type: 'list',
      onRestore: 'detached',
      value: 'LIST',
      help: 'other stores for built-in resources, as GROUP/RESOURCE#URL;URL: /events#https://10.0.0.4:2379',
    }),
    'etcd-compaction-interval': machine({
      type: 'duration',
      help: "interval between compactions of the store's history; 0 disables compaction",
      default: '5m',
    }),
    'encryption-provider-config': cluster('encryption', {
      type: 'file',
      help: 'EncryptionConfiguration file: the resources to encrypt in the store, and the keys',
      secret: true,
    }),
    'encryption-provider-config-automatic-reload': cluster('encryption', {
      type: 'switch',
      help: 'reload --encryption-provider-config when it changes',
    }),
    'beside-kube-apiserver': machine({
      type: 'switch',
      modes: ['apiserver'],
      help: 'only serve requests, and leave the default roles, the published CAs and the controllers to Kubernetes',
      derived: 'true if a kube-apiserver has a Lease in the store',
    }),
    'etcd-healthcheck-timeout': machine({
      type: 'duration',
      help: 'time limit of the etcd health check',
      default: '2s',
    }),
    'etcd-readycheck-timeout': machine({
      type: 'duration',
      help: 'time limit of the etcd-readiness check',
      default: '2s',
    }),
  },
);

const SERVICES = settingsSection(
  { modes: APISERVER_MODES, group: 'Services' },
  {
    'service-cluster-ip-range': cluster('ranges', {
      type: 'text',
      value: 'CIDRS',
      help: 'CIDR range for Service cluster IPs; for dual stack, an IPv4 and an IPv6 range separated by a comma',
      default: DEFAULT_SERVICE_RANGE,
      defaults: inClusters(CLUSTER_SERVICE_RANGE),
      derived: { master: `${CLUSTER_SERVICE_RANGE} for IPv4, and a private range for IPv6` },
    }),
    'service-node-port-range': cluster('ranges', {
      type: 'text',
      value: 'PORTS',
      help: 'port range for NodePort Services',
      default: DEFAULT_NODE_PORTS,
    }),
    'endpoint-reconciler-type': machine({
      type: 'text',
      value: 'TYPE',
      help: "lease or master-count: maintain this server's endpoint in the kubernetes Service; none: do not",
      default: 'lease',
    }),
  },
);

const KUBELETS = settingsSection(
  { modes: APISERVER_MODES, group: 'Kubelets' },
  {
    'kubelet-client-certificate': machine({
      type: 'file',
      help: 'client certificate for kubelet connections (logs, exec and port-forward)',
    }),
    'kubelet-client-key': machine({ type: 'file', help: 'private key for --kubelet-client-certificate' }),
    'kubelet-certificate-authority': cluster('kubelets', {
      type: 'file',
      help: 'CA bundle that verifies kubelet certificates',
      derived: 'no verification',
    }),
    'kubelet-preferred-address-types': machine({
      type: 'list',
      value: 'TYPES',
      help: 'node address types for kubelet connections, in order of preference',
      default: ADDRESS_TYPES.join(','),
      // The host names of nodes often do not resolve.
      defaults: { master: 'InternalIP,ExternalIP,Hostname' },
    }),
  },
);

const OTHER = settingsSection(
  { modes: APISERVER_MODES, group: 'Other' },
  {
    'runtime-config': cluster('api', {
      type: 'map',
      value: 'VERSIONS',
      help: 'groups, versions or resources to enable or disable: batch=false, batch/v1beta1=true, v1/secrets=false, api/all=false …; the only beta versions are v1beta1 of CronJob, PodDisruptionBudget, EndpointSlice, MutatingAdmissionPolicy and its binding, ServiceCIDR, IPAddress and VolumeAttributesClass, which must be named; others are logged as not served',
      unordered: true,
    }),
    controllers: cluster('controllers', {
      type: 'list',
      help: `controllers to run; * stands for ${API_CONTROLLERS.join(', ')}; ${WORKLOADS} for ${WORKLOAD_CONTROLLERS.join(', ')}; -NAME disables one`,
      summary: 'controllers to run; -NAME disables one',
      default: '*',
      defaults: inClusters(`*,${WORKLOADS}`),
    }),
    'scheduler-config-file': cluster('controllers', {
      type: 'file',
      help: "KubeSchedulerConfiguration with the scheduler's scoring strategy and default spread constraints",
    }),
    'simulated-nodes': cluster('controllers', {
      type: 'integer',
      help: 'number of nodes that exist only in the API, at most 10,000; their Pods change status as on real nodes, but no container runs',
      default: '0',
      managed: ['up'],
      min: 0,
      max: MAX_NODES,
    }),
    'simulation-file': cluster('controllers', {
      type: 'file',
      help: 'YAML file with rules for the behavior of Pods on simulated nodes',
    }),
    'emulated-version': cluster('release', {
      ...RELEASE_ROW,
      derived: Object.fromEntries(
        APISERVER_MODES.map((mode) => [mode, `the store's, or ${RELEASE_ROW.default} for a new one`]),
      ),
    }),
    'feature-gates': cluster('api', {
      type: 'map',
      value: 'NAME=BOOL,...',
      help: 'features of Kubernetes to switch off, such as WatchList=false; see docs/reference/feature-gates.md',
      unordered: true,
    }),
    'log-level': machine({
      type: 'text',
      value: 'LEVEL',
      help: 'minimum log level: debug, info, warn, error, panic or fatal',
      default: 'info',
    }),
  },
);

/** The settings of an API server, with kube-apiserver's names. */
export const APISERVER_SETTINGS = {
  ...STORE_CONNECTION,
  ...STORE,
  ...SERVING_SETTINGS,
  ...LIMIT_SETTINGS,
  ...AUTHENTICATION_SETTINGS,
  ...AUTHORIZATION_SETTINGS,
  ...ADMISSION_SETTINGS,
  ...AUDIT_SETTINGS,
  ...SERVICES,
  ...NODE_SETTINGS,
  ...CONTROLLER_SETTINGS,
  ...KUBELETS,
  ...ARCHIVE_SETTINGS,
  ...OTHER,
  ...KUBE_COMPATIBILITY,
};
