import { cluster, machine, settingsSection } from '../setting.ts';
import { APISERVER_MODES } from './modes.ts';

const METHODS = settingsSection(
  { modes: APISERVER_MODES, group: 'Authentication' },
  {
    'requestheader-client-ca-file': cluster('authentication', {
      type: 'file',
      help: 'CA bundle that verifies proxies allowed to identify users in request headers',
      derived: 'no proxy is trusted',
    }),
    'requestheader-allowed-names': cluster('authentication', {
      type: 'list',
      help: 'allowed common names of proxy certificates',
      derived: 'any',
      unordered: true,
    }),
    'requestheader-username-headers': cluster('authentication', {
      type: 'list',
      help: 'request headers that carry the user name',
      default: 'X-Remote-User',
    }),
    'requestheader-uid-headers': cluster('authentication', {
      type: 'list',
      help: "request headers that carry the user's UID",
    }),
    'requestheader-group-headers': cluster('authentication', {
      type: 'list',
      help: "request headers that carry the user's groups",
      default: 'X-Remote-Group',
    }),
    'requestheader-extra-headers-prefix': cluster('authentication', {
      type: 'list',
      value: 'PREFIXES',
      help: 'prefixes of request headers that carry extra user attributes',
      default: 'X-Remote-Extra-',
    }),
    'token-auth-file': cluster('authentication', {
      type: 'file',
      help: 'CSV file of static tokens: token,user,uid,"group1,group2"',
      secret: true,
    }),
    'anonymous-auth': cluster('authentication', {
      type: 'switch',
      help: 'treat requests without credentials as system:anonymous; always false with AlwaysAllow',
      default: 'true',
    }),
    'enable-bootstrap-token-auth': cluster('authentication', {
      type: 'switch',
      help: 'authenticate joining nodes with tokens from Secrets of type bootstrap.kubernetes.io/token in kube-system',
      defaults: { master: 'true' },
    }),
    'authentication-config': cluster('authentication', {
      type: 'file',
      help: 'AuthenticationConfiguration file: token issuers and paths that allow anonymous requests; reloaded when it changes',
    }),
    'authentication-token-webhook-config-file': cluster('authentication', {
      type: 'file',
      help: 'kubeconfig of a webhook that authenticates tokens',
      secret: true,
    }),
    'authentication-token-webhook-version': cluster('authentication', {
      type: 'text',
      value: 'VERSION',
      help: 'TokenReview version to send to the webhook: v1 or v1beta1',
      default: 'v1beta1',
    }),
    'authentication-token-webhook-cache-ttl': cluster('authentication', {
      type: 'duration',
      help: "how long to cache the token webhook's responses",
      default: '2m',
    }),
  },
);

/** The settings for one token issuer, which --authentication-config replaces. */
export const OIDC_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'OpenID Connect' },
  {
    'oidc-issuer-url': cluster('authentication', {
      type: 'text',
      value: 'URL',
      help: 'https URL of the OpenID Connect issuer',
    }),
    'oidc-client-id': cluster('authentication', {
      type: 'text',
      value: 'ID',
      help: 'audience that OpenID Connect tokens must have',
    }),
    'oidc-ca-file': cluster('authentication', {
      type: 'file',
      help: "CA bundle that verifies the issuer's certificate",
      derived: "the system's CAs",
    }),
    'oidc-username-claim': cluster('authentication', {
      type: 'text',
      value: 'CLAIM',
      help: 'claim to use as the user name',
      default: 'sub',
    }),
    'oidc-username-prefix': cluster('authentication', {
      type: 'text',
      help: 'prefix for user names; - disables it',
      derived: 'the issuer URL and #, or none for the email claim',
    }),
    'oidc-groups-claim': cluster('authentication', {
      type: 'text',
      value: 'CLAIM',
      help: "claim to use as the user's groups",
    }),
    'oidc-groups-prefix': cluster('authentication', { type: 'text', help: 'prefix for group names' }),
    'oidc-signing-algs': cluster('authentication', {
      type: 'list',
      help: 'accepted token signing algorithms',
      default: 'RS256',
      unordered: true,
    }),
    'oidc-required-claim': cluster('authentication', {
      type: 'map',
      value: 'CLAIM=VALUE',
      help: 'a claim that a token must have; repeatable',
      separator: '\n',
    }),
  },
);

const SERVICE_ACCOUNTS = settingsSection(
  { modes: APISERVER_MODES, group: 'Service accounts' },
  {
    'service-account-key-file': cluster('authentication', {
      type: 'files',
      help: 'keys that verify service-account tokens; repeatable',
      secret: true,
    }),
    'service-account-signing-key-file': machine({
      type: 'file',
      help: 'key that signs service-account tokens',
      managed: ['master'],
    }),
    'service-account-issuer': cluster('issuer', {
      type: 'list',
      value: 'URL',
      help: 'issuer of service-account tokens; repeatable, the first one signs',
      default: 'https://kubernetes.default.svc.cluster.local',
    }),
    'service-account-jwks-uri': cluster('authentication', {
      type: 'text',
      value: 'URL',
      help: 'URL of the public keys, as published in the discovery document',
    }),
    'service-account-max-token-expiration': cluster('authentication', {
      type: 'duration',
      help: 'maximum lifetime of a service-account token; 0 means no limit',
      default: '0',
    }),
    'service-account-extend-token-expiration': cluster('authentication', {
      type: 'switch',
      help: "keep the tokens of Pods' default volumes valid for a year, or for the maximum lifetime if that is shorter",
      default: 'true',
    }),
    'api-audiences': cluster('issuer', { type: 'list', help: 'accepted token audiences', derived: 'the issuers' }),
    'service-account-lookup': cluster('authentication', {
      type: 'switch',
      help: 'check that the Secret and the ServiceAccount of a legacy token still exist; without it, such a token cannot be revoked',
      default: 'true',
    }),
  },
);

/** The settings that decide who a client is. */
export const AUTHENTICATION_SETTINGS = { ...METHODS, ...OIDC_SETTINGS, ...SERVICE_ACCOUNTS };
