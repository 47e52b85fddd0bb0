import { type Flag, isForCompatibility } from '../flag.ts';

/**
 * Headings of `keelson apiserver --help`, and the flags under them. A flag that matches none goes under the last
 * heading.
 */
const GROUPS: readonly (readonly [title: string, names: RegExp])[] = [
  ['Store', /^(?:etcd|encryption)-/],
  ['Serving', /^(?:bind-address|secure-port|advertise-address|external-hostname|cert-dir|tls-|strict-|.*http2-)/],
  ['Timeouts and shutdown', /^(?:(?:min-)?request-timeout|shutdown-|livez-|event-ttl)/],
  [
    'Authentication',
    /^(?:client-ca-file|token-auth-file|anonymous-auth|enable-bootstrap-|requestheader-|proxy-client-|oidc-|authentication-)/,
  ],
  ['Service accounts', /^(?:service-account-|api-audiences)/],
  ['Services', /^(?:service-cluster-ip-range|service-node-port-range|endpoint-reconciler-type)/],
  ['Authorization and admission', /^(?:authorization-|allow-privileged|.*admission-|default-.*-toleration-)/],
  ['Audit', /^audit-/],
  ['Kubelets', /^kubelet-/],
  ['Other', /^/],
];

/** Returns the flags with their headings, sorted by heading. */
export function grouped(flags: readonly Flag[]): readonly Flag[] {
  const titles = flags.map(({ name }) => GROUPS.find(([, names]) => names.test(name))?.[0]);
  return GROUPS.flatMap(([title]) =>
    flags
      .filter((_, i) => titles[i] === title)
      .map((flag) => (isForCompatibility(flag) ? flag : { ...flag, group: title })),
  );
}
