import { type SettingsTable, settingsSection } from '../setting.ts';
import { APISERVER_MODES } from './modes.ts';

/** Returns flags that are accepted and logged. A name that ends in `=` takes a value; the others are switches. */
function ignored(why: string, ...names: readonly string[]): SettingsTable {
  return Object.fromEntries(
    names.map((name) => [
      name.replace('=', ''),
      { type: name.endsWith('=') ? 'text' : 'switch', ignored: true, why, scope: 'machine' },
    ]),
  );
}

/** Returns a flag that is rejected unless it has one of `values`. */
function only(name: string, why: string, ...values: readonly string[]): SettingsTable {
  return { [name]: { type: 'text', only: values, why, scope: 'machine' } };
}

/** The flags of kube-apiserver that Keelson does not implement. None that restricts access is ignored. */
export const KUBE_COMPATIBILITY: SettingsTable = settingsSection(
  { modes: APISERVER_MODES },
  {
    ...ignored(
      'logs are JSON lines on standard error; see --log-level',
      ...['v=', 'vmodule=', 'logtostderr', 'alsologtostderr', 'logging-format=', 'log-flush-frequency='],
      ...['log-text-info-buffer-size=', 'log-text-split-stream', 'log-json-info-buffer-size=', 'log-json-split-stream'],
    ),
    ...ignored(
      'profiles, traces and log files are not served',
      ...['profiling', 'contention-profiling', 'debug-socket-path=', 'tracing-config-file=', 'enable-logs-handler'],
    ),
    ...ignored(
      'the set of metrics is fixed, and they are collected when they are read',
      ...['allow-metric-labels=', 'allow-metric-labels-manifest=', 'disabled-metrics='],
      ...['show-hidden-metrics-for-version=', 'etcd-count-metric-poll-period=', 'etcd-db-metric-poll-interval='],
    ),
    ...ignored(
      'the watch cache is always on, sizes itself and is filled on demand',
      ...['watch-cache', 'default-watch-cache-size=', 'watch-cache-sizes=', 'storage-initialization-timeout='],
      'watch-cache-max-events=',
    ),
    ...ignored('objects are stored as JSON', 'storage-media-type='),
    ...ignored(
      'Keelson has its own fixed setting',
      ...['delete-collection-workers=', 'lease-reuse-duration-seconds=', 'kubelet-timeout=', 'goaway-chance='],
      ...['enable-aggregator-routing', 'aggregator-reject-forwarding-redirect', 'kubernetes-service-node-port='],
    ),
    ...ignored('see --controllers', 'enable-garbage-collector'),
    ...ignored('endpoints are kept by leases', 'apiserver-count='),
    ...ignored('there is no insecure port', 'insecure-bind-address='),
    ...ignored(
      'a stopping server always finishes its requests and ends its watches with a bookmark',
      ...['shutdown-send-retry-after', 'shutdown-watch-termination-grace-period='],
    ),
    ...ignored('SO_REUSEADDR is always set', 'permit-address-sharing'),
    ...ignored(
      'coordinated leader election is not served',
      ...['coordinated-leadership-lease-duration=', 'coordinated-leadership-renew-deadline='],
      'coordinated-leadership-retry-period=',
    ),
    ...ignored('requests are not forwarded to peers', 'peer-advertise-ip=', 'peer-advertise-port=', 'peer-ca-file='),
    ...ignored(
      'only --emulated-version and --feature-gates choose the features',
      ...['min-compatibility-version=', 'emulation-forward-compatible'],
      'runtime-config-emulation-forward-compatible',
    ),
    ...ignored('only the secure port of kubelets is used', 'kubelet-read-only-port='),
    ...only('kubelet-port', 'a kubelet is reached at the port in the status of its Node', '10250'),
    ...only('storage-backend', 'the store speaks etcd v3', 'etcd3'),
    ...only('insecure-port', 'the API is served only with TLS', '0'),
    ...only('admission-control', 'use --enable-admission-plugins and --disable-admission-plugins', ''),
    ...only('authorization-policy-file', 'ABAC is not implemented; use RBAC'),
    ...only('egress-selector-config-file', 'nodes and webhooks are reached directly'),
    ...only('service-account-signing-endpoint', 'use --service-account-signing-key-file'),
    ...only('cors-allowed-origins', 'cross-origin requests are never allowed', ''),
    ...only('max-connection-bytes-per-sec', 'connections are not throttled', '0'),
    ...only('storage-compression-config', 'objects are stored without compression'),
    'enable-endpoint-load-metrics': {
      type: 'switch',
      only: ['false'],
      why: 'responses do not report the load',
      scope: 'machine',
    },
    ...only('tls-curve-preferences', "the key exchanges are Node's defaults"),
    'permit-port-sharing': { type: 'switch', only: ['false'], why: 'SO_REUSEPORT is not available', scope: 'machine' },
  },
);
