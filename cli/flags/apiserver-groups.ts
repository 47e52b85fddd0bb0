import { type Flag, isForCompatibility } from './flag.ts';

/**
 * Headings of `keelson apiserver --help`, and the flags under them. A flag of no other heading is under the last one.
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

/** The flags with their headings, in the order of the headings. */
export function grouped(flags: readonly Flag[]): readonly Flag[] {
  const titleOf = ({ name }: Flag): string => GROUPS.find(([, names]) => names.test(name))?.[0] ?? 'Other';
  return GROUPS.flatMap(([title]) =>
    flags
      .filter((flag) => titleOf(flag) === title)
      .map((flag) => (isForCompatibility(flag) ? flag : { ...flag, group: title })),
  );
}
