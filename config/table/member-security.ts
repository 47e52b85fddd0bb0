import { machine, settingsSection } from '../setting.ts';
import { ETCD } from './modes.ts';

/** A member's settings for TLS and authentication. */
export const MEMBER_SECURITY = settingsSection(
  { ...ETCD, group: 'Member: security' },
  {
    'cert-file': machine({ type: 'file', help: 'serving certificate for client connections', managed: ['master'] }),
    'key-file': machine({ type: 'file', help: 'private key for --cert-file', managed: ['master'] }),
    'trusted-ca-file': machine({
      type: 'file',
      help: 'CA bundle that verifies client certificates; makes them mandatory',
      managed: ['master'],
    }),
    'client-cert-auth': machine({
      type: 'switch',
      help: "authenticate clients as the user in their certificate's common name",
      managed: ['master'],
    }),
    'client-crl-file': machine({ type: 'file', help: 'revocation list for client certificates, PEM or DER' }),
    'client-cert-allowed-hostname': machine({
      type: 'list',
      help: 'host names, one of which a client certificate must be valid for',
    }),
    'client-cert-file': machine({
      type: 'file',
      help: 'certificate that etcd uses to connect to itself; validated but not used',
      managed: ['master'],
    }),
    'client-key-file': machine({ type: 'file', help: 'private key for --client-cert-file', managed: ['master'] }),
    'auto-tls': machine({
      type: 'switch',
      help: 'generate a self-signed serving certificate if --cert-file is not set',
      managed: ['master'],
    }),
    'peer-cert-file': machine({ type: 'file', help: 'certificate for peer connections', managed: ['master'] }),
    'peer-key-file': machine({ type: 'file', help: 'private key for --peer-cert-file', managed: ['master'] }),
    'peer-trusted-ca-file': machine({
      type: 'file',
      help: 'CA bundle that verifies peer certificates; makes them mandatory',
      managed: ['master'],
    }),
    'peer-client-cert-auth': machine({
      type: 'switch',
      help: 'require certificates from peers; implied by --peer-trusted-ca-file',
      managed: ['master'],
    }),
    'peer-client-cert-file': machine({
      type: 'file',
      help: 'client certificate for outgoing peer connections',
      derived: '--peer-cert-file',
      managed: ['master'],
    }),
    'peer-client-key-file': machine({
      type: 'file',
      help: 'private key for --peer-client-cert-file',
      managed: ['master'],
    }),
    'peer-crl-file': machine({ type: 'file', help: 'revocation list for peer certificates, PEM or DER' }),
    'peer-cert-allowed-cn': machine({
      type: 'list',
      help: 'allowed common names of peer certificates',
      managed: ['master'],
    }),
    'peer-cert-allowed-hostname': machine({
      type: 'list',
      help: 'host names, one of which a peer certificate must be valid for',
      managed: ['master'],
    }),
    'peer-skip-client-san-verification': machine({
      type: 'switch',
      help: "do not check a peer's address against its certificate",
    }),
    'peer-auto-tls': machine({
      type: 'switch',
      help: 'generate a self-signed peer certificate: traffic is encrypted, but peers are not authenticated',
      managed: ['master'],
    }),
    'self-signed-cert-validity': machine({
      type: 'integer',
      value: 'YEARS',
      help: 'how long self-signed certificates are valid',
      default: '1',
    }),
    'cipher-suites': machine({ type: 'list', help: 'allowed TLS 1.2 cipher suites, by their Go names' }),
    'tls-min-version': machine({ type: 'text', value: 'VERSION', help: 'TLS1.2 or TLS1.3', default: 'TLS1.2' }),
    'tls-max-version': machine({
      type: 'text',
      value: 'VERSION',
      help: 'maximum TLS version: TLS1.2 or TLS1.3',
      derived: 'the newest',
    }),
    cors: machine({
      type: 'list',
      help: 'allowed origins of cross-origin requests, `*` or `none`; other origins get 403',
      default: 'none',
    }),
    'host-whitelist': machine({
      type: 'list',
      help: 'allowed Host header values for requests without TLS',
      derived: 'its own names if it listens only on loopback, otherwise *',
    }),
    'auth-token': machine({
      type: 'text',
      value: 'TYPE',
      help: 'authentication token type: simple, or jwt,priv-key=FILE,sign-method=METHOD[,pub-key=FILE][,ttl=DURATION]',
      default: 'simple',
    }),
    'auth-token-ttl': machine({
      type: 'integer',
      value: 'SECONDS',
      help: 'time after which an unused simple token expires',
      default: '300',
    }),
    'bcrypt-cost': machine({ type: 'integer', help: 'bcrypt cost for password hashes, from 4 to 31', default: '10' }),
  },
);
