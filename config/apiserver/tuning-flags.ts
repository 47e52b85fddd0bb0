import type { Flag } from '../flag.ts';

/** kube-apiserver's flags for features, timeouts, limits and shutdown. */
export const TUNING_FLAGS: readonly Flag[] = [
  {
    name: 'feature-gates',
    value: 'NAME=BOOL,...',
    help: 'features of Kubernetes to switch off, such as WatchList=false; see docs/operating/feature-gates.md',
    repeatable: true,
  },
  {
    name: 'service-account-lookup',
    help: 'check that the Secret and the ServiceAccount of a legacy token still exist; without it, such a token cannot be revoked',
    default: 'true',
  },
  {
    name: 'request-timeout',
    value: 'DURATION',
    help: 'time limit of a request that is not long-running',
    default: '1m',
  },
  {
    name: 'min-request-timeout',
    value: 'SECONDS',
    help: 'a watch without timeoutSeconds ends after one to two times this',
    default: '1800',
  },
  { name: 'event-ttl', value: 'DURATION', help: 'how long Events are kept; 0: forever', default: '1h' },
  {
    name: 'shutdown-delay-duration',
    value: 'DURATION',
    help: 'how long the server keeps serving after SIGTERM while /readyz fails, so that balancers stop using it',
    default: '0s',
  },
  {
    name: 'livez-grace-period',
    value: 'DURATION',
    help: 'how long /livez and /healthz pass while the server is still starting',
    default: '0s',
  },
  { name: 'etcd-healthcheck-timeout', value: 'DURATION', help: 'time limit of the health check etcd', default: '2s' },
  { name: 'etcd-readycheck-timeout', value: 'DURATION', help: 'time limit of the check etcd-readiness', default: '2s' },
  {
    name: 'http2-max-streams-per-connection',
    value: 'N',
    help: 'concurrent requests on one HTTP/2 connection; 0: 1000',
    default: '0',
  },
  { name: 'disable-http2-serving', help: 'serve only HTTP/1.1', default: 'false' },
  {
    name: 'strict-transport-security-directives',
    value: 'DIRECTIVES',
    help: 'the Strict-Transport-Security header, such as max-age=31536000,includeSubDomains',
  },
  {
    name: 'tls-sni-cert-key',
    value: 'CERT,KEY[:NAMES]',
    help: 'certificate for clients that ask for one of these DNS names (default: the names in the certificate); repeatable',
    repeatable: true,
    separator: '\n',
  },
];
