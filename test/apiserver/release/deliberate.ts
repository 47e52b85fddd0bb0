const anyOf = (start: string, names: string, end = '\\b'): RegExp =>
  new RegExp(`^${start}(?:${names.split(/\s+/).join('|')})${end}`);

/** The differences from Kubernetes that are intended: patterns of the comparison's lines, with their reasons. */
export const DELIBERATE: readonly (readonly [line: RegExp, reason: string])[] = [
  [/^excess flag \S+ \S+$/, 'Keelson has settings of its own, and adoption knows the flags of several releases'],
  [
    anyOf(
      'excess flag kube-apiserver --',
      `alsologtostderr apiserver-count audit-webhook-batch-initial-backoff default-watch-cache-size insecure-bind-address
      insecure-port kubelet-port kubelet-read-only-port logtostderr min-compatibility-version tls-curve-preferences
      enable-endpoint-load-metrics storage-compression-config watch-cache-max-events`,
      ' ',
    ),
    'the flags of all releases are accepted, also those that the help hides',
  ],
  [/^lacks flag kube-apiserver --(?:help|version)$/, 'these belong to the command line, not to the settings'],
  [/^lacks gate AllBeta\b/, 'Keelson has only some beta features, so it cannot switch all'],
  [
    anyOf(
      'excess gate ',
      `AllAlpha AtomicFIFO Clients\\w+ InOrderInformers\\w* InformerResourceVersion UnlockWhileProcessingFIFO
      WatchListClient`,
    ),
    "a checkout's list leaves out the gates of client-go, and AllAlpha",
  ],
  [
    /^\w+ gate (?:(?:Custom)?CPUCFSQuotaPeriod|RuntimeClassInImageCriA(?:PI|pi)) \([^;]*$/,
    "a checkout's list has the names of these gates' Go constants",
  ],
  [/^lacks controller \S+ \(off\)$/, 'Kubernetes does not run it by default'],
  [
    anyOf('lacks controller ', 'cloud-node-lifecycle node-route service-lb'),
    'a cloud-controller-manager does its work',
  ],
  [
    anyOf('lacks controller ', 'legacy-serviceaccount-token-cleaner selinux-warning ttl', '(?: |$)'),
    'docs/reference/controllers.md describes the effect',
  ],
  [
    anyOf('lacks controller ', 'podgroup-protection resourcepoolstatusrequest storageversion-garbage-collector', '$'),
    'its gate is off by default, which the help does not show',
  ],
];
