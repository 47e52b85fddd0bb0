import { PORT, settingsSection } from '../setting.ts';
import { APISERVER_MODES, inClusters } from './modes.ts';

/** The largest timeout. Twice this value still fits in a timer. */
export const MAX_TIMEOUT_SECONDS = 1_000_000;

/** An API server's addresses and certificates. */
export const SERVING_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'Serving' },
  {
    'bind-address': {
      type: 'text',
      value: 'ADDRESS',
      help: 'address to listen on',
      default: '0.0.0.0',
      managed: ['up'],
      defaults: { embedded: '127.0.0.1' },
      derived: { master: 'all addresses, or --advertise-address if that is loopback' },
      scope: 'machine',
    },
    'secure-port': {
      ...PORT,
      help: 'port of the HTTPS API; 0 picks a free one',
      default: '6443',
      managed: ['up'],
      scope: 'machine',
    },
    'advertise-address': {
      type: 'text',
      value: 'ADDRESS',
      help: 'address at which Pods and other machines reach this server',
      derived: '--bind-address, or an address of this machine',
      scope: 'machine',
    },
    'external-hostname': {
      type: 'text',
      value: 'HOST',
      help: 'additional host name for the serving certificate',
      scope: 'machine',
    },
    'tls-san': {
      type: 'list',
      help: 'additional host names and IP addresses for the generated serving certificate',
      scope: 'machine',
    },
    'cert-dir': {
      type: 'directory',
      help: 'directory for generated certificates and keys',
      default: './keelson-pki',
      managed: ['master', 'up'],
      derived: { server: 'DATA-DIR-pki' },
      scope: 'machine',
    },
    'tls-cert-file': {
      type: 'file',
      help: 'serving certificate',
      derived: 'generated, with a CA in --cert-dir',
      managed: ['master'],
      scope: 'machine',
    },
    'tls-private-key-file': {
      type: 'file',
      help: 'private key for --tls-cert-file',
      managed: ['master'],
      scope: 'machine',
    },
    'tls-min-version': {
      type: 'text',
      value: 'VERSION',
      help: 'VersionTLS12 or VersionTLS13',
      default: 'VersionTLS12',
      scope: 'machine',
    },
    'tls-cipher-suites': { type: 'list', help: 'allowed TLS 1.2 cipher suites, by their Go names', scope: 'machine' },
    'client-ca-file': {
      type: 'file',
      help: 'CA bundle that verifies client certificates',
      derived: 'the CA in --cert-dir',
      managed: ['master'],
      scope: 'machine',
    },
    'root-ca-file': {
      type: 'file',
      help: 'CA bundle that Pods use to verify the API servers, published as kube-root-ca.crt',
      derived: 'the known CA that signed the serving certificate',
      scope: 'machine',
    },
    'proxy-client-cert-file': {
      type: 'file',
      help: 'client certificate for connections to aggregated API servers',
      derived: 'generated, with a CA in --cert-dir',
      scope: 'machine',
    },
    'proxy-client-key-file': { type: 'file', help: 'private key for --proxy-client-cert-file', scope: 'machine' },
    'admin-kubeconfig': {
      type: 'output',
      help: "path to write the administrator's kubeconfig to; none disables it",
      derived: 'CERT-DIR/admin.kubeconfig',
      managed: ['master', 'up'],
      keywords: ['none'],
      defaults: inClusters('none'),
      scope: 'machine',
    },
    'http2-max-streams-per-connection': {
      type: 'integer',
      help: 'concurrent requests on one HTTP/2 connection; 0 means 1000',
      default: '0',
      min: 0,
      max: 2 ** 31 - 1,
      scope: 'machine',
    },
    'disable-http2-serving': { type: 'switch', help: 'serve only HTTP/1.1', scope: 'machine' },
    'strict-transport-security-directives': {
      type: 'list',
      value: 'DIRECTIVES',
      help: 'the Strict-Transport-Security header, such as max-age=31536000,includeSubDomains',
      scope: 'machine',
    },
    'tls-sni-cert-key': {
      type: 'list',
      value: 'CERT,KEY[:NAMES]',
      help: 'certificate for clients that ask for one of these DNS names (default: the names in the certificate); repeatable',
      separator: '\n',
      scope: 'machine',
    },
  },
);

/** An API server's limits on time and concurrency. */
export const LIMIT_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'Timeouts and limits' },
  {
    'enable-priority-and-fairness': {
      type: 'switch',
      help: 'queue requests by FlowSchema and priority level, sharing the sum of the two in-flight limits; if false, each limit applies separately',
      default: 'true',
      scope: 'machine',
    },
    'max-requests-inflight': {
      type: 'integer',
      help: 'maximum number of concurrent read requests; 0 means no limit',
      default: '400',
      min: 0,
      scope: 'machine',
    },
    'max-mutating-requests-inflight': {
      type: 'integer',
      help: 'maximum number of concurrent mutating requests; 0 means no limit',
      default: '200',
      min: 0,
      scope: 'machine',
    },
    'request-timeout': {
      type: 'duration',
      help: 'time limit of a request that is not long-running',
      default: '1m',
      scope: 'machine',
    },
    'min-request-timeout': {
      type: 'integer',
      value: 'SECONDS',
      help: 'minimum duration of a watch without timeoutSeconds; the maximum is twice as long',
      default: '1800',
      min: 0,
      max: MAX_TIMEOUT_SECONDS,
      scope: 'machine',
    },
    'event-ttl': {
      type: 'duration',
      help: 'how long Events are kept; 0 keeps them forever',
      default: '1h',
      scope: 'machine',
    },
    'shutdown-delay-duration': {
      type: 'duration',
      help: 'how long the server keeps serving after SIGTERM while /readyz fails, so that balancers stop using it',
      default: '0s',
      scope: 'machine',
    },
    'livez-grace-period': {
      type: 'duration',
      help: 'how long /livez and /healthz pass while the server is still starting',
      default: '0s',
      scope: 'machine',
    },
  },
);
