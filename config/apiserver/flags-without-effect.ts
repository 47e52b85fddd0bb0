import type { Flag } from '../flag.ts';

/** Returns flags that are accepted and logged. A name that ends in `=` takes a value; the others are switches. */
function idle(why: string, ...names: readonly string[]): readonly Flag[] {
  return names.map((name) =>
    name.endsWith('=')
      ? { name: name.slice(0, -1), value: 'VALUE', help: '', idle: true, why }
      : { name, help: '', idle: true, why },
  );
}

/** Returns a flag that is rejected unless it has one of `values`. */
function only(name: string, why: string, ...values: readonly string[]): Flag {
  return { name, value: 'VALUE', help: '', only: values, why };
}

/** The flags of kube-apiserver that Keelson does not implement. None that restricts access is among the idle ones. */
export const APISERVER_FLAGS_WITHOUT_EFFECT: readonly Flag[] = [
  ...idle(
    'logs are JSON lines on standard error; see --log-level',
    ...['v=', 'vmodule=', 'logtostderr', 'alsologtostderr', 'logging-format=', 'log-flush-frequency='],
    ...['log-text-info-buffer-size=', 'log-text-split-stream', 'log-json-info-buffer-size=', 'log-json-split-stream'],
  ),
  ...idle(
    'profiles, traces and log files are not served',
    ...['profiling', 'contention-profiling', 'debug-socket-path=', 'tracing-config-file=', 'enable-logs-handler'],
  ),
  ...idle(
    'the set of metrics is fixed, and they are collected when they are read',
    ...['allow-metric-labels=', 'allow-metric-labels-manifest=', 'disabled-metrics='],
    ...['show-hidden-metrics-for-version=', 'etcd-count-metric-poll-period=', 'etcd-db-metric-poll-interval='],
  ),
  ...idle(
    'the watch cache is always on, sizes itself and is filled on demand',
    ...['watch-cache', 'default-watch-cache-size=', 'watch-cache-sizes=', 'storage-initialization-timeout='],
  ),
  ...idle('objects are stored as JSON', 'storage-media-type='),
  ...idle(
    'Keelson has its own fixed setting',
    ...['delete-collection-workers=', 'lease-reuse-duration-seconds=', 'kubelet-timeout=', 'goaway-chance='],
    ...['enable-aggregator-routing', 'aggregator-reject-forwarding-redirect', 'kubernetes-service-node-port='],
  ),
  ...idle('see --controllers', 'enable-garbage-collector'),
  ...idle('endpoints are kept by leases', 'apiserver-count='),
  ...idle('there is no insecure port', 'insecure-bind-address='),
  ...idle(
    'a stopping server always finishes its requests and ends its watches with a bookmark',
    ...['shutdown-send-retry-after', 'shutdown-watch-termination-grace-period='],
  ),
  ...idle('SO_REUSEADDR is always set', 'permit-address-sharing'),
  ...idle(
    'coordinated leader election is not served',
    ...['coordinated-leadership-lease-duration=', 'coordinated-leadership-renew-deadline='],
    'coordinated-leadership-retry-period=',
  ),
  ...idle('requests are not forwarded to peers', 'peer-advertise-ip=', 'peer-advertise-port=', 'peer-ca-file='),
  ...idle(
    'Keelson has the features of Kubernetes 1.36; see --feature-gates',
    ...['min-compatibility-version=', 'emulation-forward-compatible'],
    'runtime-config-emulation-forward-compatible',
  ),
  only('emulated-version', 'no other version is emulated', '1.36', 'kube=1.36'),
  only('storage-backend', 'the store speaks etcd v3', 'etcd3'),
  only('insecure-port', 'the API is served only with TLS', '0'),
  only('admission-control', 'use --enable-admission-plugins and --disable-admission-plugins'),
  only('authorization-policy-file', 'ABAC is not implemented; use RBAC'),
  only('egress-selector-config-file', 'nodes and webhooks are reached directly'),
  only('service-account-signing-endpoint', 'use --service-account-signing-key-file'),
  only('cors-allowed-origins', 'cross-origin requests are never allowed', ''),
  only('max-connection-bytes-per-sec', 'connections are not throttled', '0'),
  only('tls-curve-preferences', "the key exchanges are Node's defaults"),
  { name: 'permit-port-sharing', help: '', only: ['false'], why: 'SO_REUSEPORT is not available' },
];
