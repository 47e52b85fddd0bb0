import { machine, PORT, settingsSection } from '../setting.ts';
import { APISERVER_MODES, inClusters } from './modes.ts';

/** The largest timeout. Twice this value still fits in a timer. */
export const MAX_TIMEOUT_SECONDS = 1_000_000;

/** An API server's addresses and certificates. */
export const SERVING_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'Serving' },
  {
    'bind-address': machine({
      type: 'text',
      value: 'ADDRESS',
      help: 'address to listen on',
      default: '0.0.0.0',
      managed: ['up'],
      defaults: { embedded: '127.0.0.1' },
      derived: { master: 'all addresses, or --advertise-address if that is loopback' },
    }),
    'secure-port': machine({
      ...PORT,
      help: 'port of the HTTPS API; 0 picks a free one',
      default: '6443',
      managed: ['up'],
    }),
    'advertise-address': machine({
      type: 'text',
      value: 'ADDRESS',
      help: 'address at which Pods and other machines reach this server',
      derived: '--bind-address, or an address of this machine',
    }),
    'external-hostname': machine({
      type: 'text',
      value: 'HOST',
      help: 'additional host name for the serving certificate',
    }),
    'tls-san': machine({
      type: 'list',
      help: 'additional host names and IP addresses for the generated serving certificate',
    }),
    'cert-dir': machine({
      type: 'directory',
      help: 'directory for generated certificates and keys',
      default: './keelson-pki',
      managed: ['master', 'up'],
      derived: { server: 'DATA-DIR-pki' },
    }),
    'tls-cert-file': machine({
      type: 'file',
      help: 'serving certificate',
      derived: 'generated, with a CA in --cert-dir',
      managed: ['master'],
    }),
    'tls-private-key-file': machine({ type: 'file', help: 'private key for --tls-cert-file', managed: ['master'] }),
    'tls-min-version': machine({
      type: 'text',
      value: 'VERSION',
      help: 'VersionTLS12 or VersionTLS13',
      default: 'VersionTLS12',
    }),
    'tls-cipher-suites': machine({ type: 'list', help: 'allowed TLS 1.2 cipher suites, by their Go names' }),
    'client-ca-file': machine({
      type: 'file',
      help: 'CA bundle that verifies client certificates',
      derived: 'the CA in --cert-dir',
      managed: ['master'],
    }),
    'root-ca-file': machine({
      type: 'file',
      help: 'CA bundle that Pods use to verify the API servers, published as kube-root-ca.crt',
      derived: 'the known CA that signed the serving certificate',
    }),
    'proxy-client-cert-file': machine({
      type: 'file',
      help: 'client certificate for connections to aggregated API servers',
      derived: 'generated, with a CA in --cert-dir',
    }),
    'proxy-client-key-file': machine({ type: 'file', help: 'private key for --proxy-client-cert-file' }),
    'admin-kubeconfig': machine({
      type: 'output',
      help: "path to write the administrator's kubeconfig to; none disables it",
      derived: 'CERT-DIR/admin.kubeconfig',
      managed: ['master', 'up'],
      keywords: ['none'],
      defaults: inClusters('none'),
    }),
    'http2-max-streams-per-connection': machine({
      type: 'integer',
      help: 'concurrent requests on one HTTP/2 connection; 0 means 1000',
      default: '0',
      min: 0,
      max: 2 ** 31 - 1,
    }),
    'disable-http2-serving': machine({ type: 'switch', help: 'serve only HTTP/1.1' }),
    'strict-transport-security-directives': machine({
      type: 'list',
      value: 'DIRECTIVES',
      help: 'the Strict-Transport-Security header, such as max-age=31536000,includeSubDomains',
    }),
    'tls-sni-cert-key': machine({
      type: 'list',
      value: 'CERT,KEY[:NAMES]',
      help: 'certificate for clients that ask for one of these DNS names (default: the names in the certificate); repeatable',
      separator: '\n',
    }),
  },
);

/** An API server's limits on time and concurrency. */
export const LIMIT_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'Timeouts and limits' },
  {
    'enable-priority-and-fairness': machine({
      type: 'switch',
      help: 'queue requests by FlowSchema and priority level, sharing the sum of the two in-flight limits; if false, each limit applies separately',
      default: 'true',
    }),
    'max-requests-inflight': machine({
      type: 'integer',
      help: 'maximum number of concurrent read requests; 0 means no limit',
      default: '400',
      min: 0,
    }),
    'max-mutating-requests-inflight': machine({
      type: 'integer',
      help: 'maximum number of concurrent mutating requests; 0 means no limit',
      default: '200',
      min: 0,
    }),
    'request-timeout': machine({
      type: 'duration',
      help: 'time limit of a request that is not long-running',
      default: '1m',
    }),
    'min-request-timeout': machine({
      type: 'integer',
      value: 'SECONDS',
      help: 'minimum duration of a watch without timeoutSeconds; the maximum is twice as long',
      default: '1800',
      min: 0,
      max: MAX_TIMEOUT_SECONDS,
    }),
    'event-ttl': machine({ type: 'duration', help: 'how long Events are kept; 0 keeps them forever', default: '1h' }),
    'shutdown-delay-duration': machine({
      type: 'duration',
      help: 'how long the server keeps serving after SIGTERM while /readyz fails, so that balancers stop using it',
      default: '0s',
    }),
    'livez-grace-period': machine({
      type: 'duration',
      help: 'how long /livez and /healthz pass while the server is still starting',
      default: '0s',
    }),
  },
);
