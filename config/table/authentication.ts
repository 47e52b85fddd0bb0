import { settingsSection } from '../setting.ts';
import { APISERVER_MODES } from './modes.ts';

const METHODS = settingsSection(
  { modes: APISERVER_MODES, group: 'Authentication' },
  {
    'requestheader-client-ca-file': {
      type: 'file',
      help: 'CA bundle that verifies proxies allowed to identify users in request headers',
      derived: 'no proxy is trusted',
      scope: 'authentication',
    },
    'requestheader-allowed-names': {
      type: 'list',
      help: 'allowed common names of proxy certificates',
      derived: 'any',
      scope: 'authentication',
      unordered: true,
    },
    'requestheader-username-headers': {
      type: 'list',
      help: 'request headers that carry the user name',
      default: 'X-Remote-User',
      scope: 'authentication',
    },
    'requestheader-uid-headers': {
      type: 'list',
      help: "request headers that carry the user's UID",
      scope: 'authentication',
    },
    'requestheader-group-headers': {
      type: 'list',
      help: "request headers that carry the user's groups",
      default: 'X-Remote-Group',
      scope: 'authentication',
    },
    'requestheader-extra-headers-prefix': {
      type: 'list',
      value: 'PREFIXES',
      help: 'prefixes of request headers that carry extra user attributes',
      default: 'X-Remote-Extra-',
      scope: 'authentication',
    },
    'token-auth-file': {
      type: 'file',
      help: 'CSV file of static tokens: token,user,uid,"group1,group2"',
      secret: true,
      scope: 'authentication',
    },
    'anonymous-auth': {
      type: 'switch',
      help: 'treat requests without credentials as system:anonymous; always false with AlwaysAllow',
      default: 'true',
      scope: 'authentication',
    },
    'enable-bootstrap-token-auth': {
      type: 'switch',
      help: 'authenticate joining nodes with tokens from Secrets of type bootstrap.kubernetes.io/token in kube-system',
      defaults: { master: 'true' },
      scope: 'authentication',
    },
    'authentication-config': {
      type: 'file',
      help: 'AuthenticationConfiguration file: token issuers and paths that allow anonymous requests; reloaded when it changes',
      scope: 'authentication',
    },
    'authentication-token-webhook-config-file': {
      type: 'file',
      help: 'kubeconfig of a webhook that authenticates tokens',
      secret: true,
      scope: 'authentication',
    },
    'authentication-token-webhook-version': {
      type: 'text',
      value: 'VERSION',
      help: 'TokenReview version to send to the webhook: v1 or v1beta1',
      default: 'v1beta1',
      scope: 'authentication',
    },
    'authentication-token-webhook-cache-ttl': {
      type: 'duration',
      help: "how long to cache the token webhook's responses",
      default: '2m',
      scope: 'authentication',
    },
  },
);

/** The settings for one token issuer, which --authentication-config replaces. */
export const OIDC_SETTINGS = settingsSection(
  { modes: APISERVER_MODES, group: 'OpenID Connect' },
  {
    'oidc-issuer-url': {
      type: 'text',
      value: 'URL',
      help: 'https URL of the OpenID Connect issuer',
      scope: 'authentication',
    },
    'oidc-client-id': {
      type: 'text',
      value: 'ID',
      help: 'audience that OpenID Connect tokens must have',
      scope: 'authentication',
    },
    'oidc-ca-file': {
      type: 'file',
      help: "CA bundle that verifies the issuer's certificate",
      derived: "the system's CAs",
      scope: 'authentication',
    },
    'oidc-username-claim': {
      type: 'text',
      value: 'CLAIM',
      help: 'claim to use as the user name',
      default: 'sub',
      scope: 'authentication',
    },
    'oidc-username-prefix': {
      type: 'text',
      help: 'prefix for user names; - disables it',
      derived: 'the issuer URL and #, or none for the email claim',
      scope: 'authentication',
    },
    'oidc-groups-claim': {
      type: 'text',
      value: 'CLAIM',
      help: "claim to use as the user's groups",
      scope: 'authentication',
    },
    'oidc-groups-prefix': { type: 'text', help: 'prefix for group names', scope: 'authentication' },
    'oidc-signing-algs': {
      type: 'list',
      help: 'accepted token signing algorithms',
      default: 'RS256',
      scope: 'authentication',
      unordered: true,
    },
    'oidc-required-claim': {
      type: 'map',
      value: 'CLAIM=VALUE',
      help: 'a claim that a token must have; repeatable',
      separator: '\n',
      scope: 'authentication',
    },
  },
);

const SERVICE_ACCOUNTS = settingsSection(
  { modes: APISERVER_MODES, group: 'Service accounts' },
  {
    'service-account-key-file': {
      type: 'files',
      help: 'keys that verify service-account tokens; repeatable',
      secret: true,
      scope: 'authentication',
    },
    'service-account-signing-key-file': {
      type: 'file',
      help: 'key that signs service-account tokens',
      managed: ['master'],
      scope: 'machine',
    },
    'service-account-issuer': {
      type: 'list',
      value: 'URL',
      help: 'issuer of service-account tokens; repeatable, the first one signs',
      default: 'https://kubernetes.default.svc.cluster.local',
      scope: 'issuer',
    },
    'service-account-jwks-uri': {
      type: 'text',
      value: 'URL',
      help: 'URL of the public keys, as published in the discovery document',
      scope: 'authentication',
    },
    'service-account-max-token-expiration': {
      type: 'duration',
      help: 'maximum lifetime of a service-account token; 0 means no limit',
      default: '0',
      scope: 'authentication',
    },
    'service-account-extend-token-expiration': {
      type: 'switch',
      help: "keep the tokens of Pods' default volumes valid for a year, or for the maximum lifetime if that is shorter",
      default: 'true',
      scope: 'authentication',
    },
    'api-audiences': { type: 'list', help: 'accepted token audiences', derived: 'the issuers', scope: 'issuer' },
    'service-account-lookup': {
      type: 'switch',
      help: 'check that the Secret and the ServiceAccount of a legacy token still exist; without it, such a token cannot be revoked',
      default: 'true',
      scope: 'authentication',
    },
  },
);

/** The settings that decide who a client is. */
export const AUTHENTICATION_SETTINGS = { ...METHODS, ...OIDC_SETTINGS, ...SERVICE_ACCOUNTS };
