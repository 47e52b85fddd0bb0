/** Member flags that `keelson up` sets itself. */
const OWN = [
  ...['name', 'data-dir', 'wal-dir', 'config-file'],
  ...['listen-client-urls', 'advertise-client-urls', 'listen-peer-urls', 'initial-advertise-peer-urls'],
  ...['listen-client-http-urls', 'listen-metrics-urls'],
  ...['initial-cluster', 'initial-cluster-state', 'initial-cluster-token', 'force-new-cluster', 'log-level'],
  ...['cert-file', 'key-file', 'client-cert-auth', 'trusted-ca-file'],
].map((flag) => `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`);

/**
 * Returns the environment of the cluster's processes. ETCD_* variables are passed on, except for flags that `keelson
 * up` sets, because a member rejects a setting that is given both ways.
 */
export function environmentOfChildren(own: NodeJS.ProcessEnv): {
  readonly environment: NodeJS.ProcessEnv;
  readonly ignored: readonly string[];
} {
  const ignored = OWN.filter((name) => (own[name] ?? '') !== '');
  return { environment: Object.fromEntries(Object.entries(own).filter(([name]) => !ignored.includes(name))), ignored };
}
