import { section } from '../setting.ts';
import { APISERVER_MODES } from './modes.ts';

const METHODS = section(
  { modes: APISERVER_MODES, group: 'Authentication', cluster: 'authentication' },
  {
    'requestheader-client-ca-file': {
      type: 'file',
      help: 'CA bundle that verifies proxies allowed to identify users in request headers',
      derived: 'no proxy is trusted',
    },
    'requestheader-allowed-names': { type: 'list', help: 'allowed common names of proxy certificates', derived: 'any' },
    'requestheader-username-headers': {
      type: 'list',
      help: 'request headers that carry the user name',
      default: 'X-Remote-User',
    },
    'requestheader-uid-headers': { type: 'list', help: "request headers that carry the user's UID" },
    'requestheader-group-headers': {
      type: 'list',
      help: "request headers that carry the user's groups",
      default: 'X-Remote-Group',
    },
    'requestheader-extra-headers-prefix': {
      type: 'list',
      value: 'PREFIXES',
      help: 'prefixes of request headers that carry extra user attributes',
      default: 'X-Remote-Extra-',
    },
    'token-auth-file': {
      type: 'file',
      help: 'CSV file of static tokens: token,user,uid,"group1,group2"',
      secret: true,
    },
    'anonymous-auth': {
      type: 'switch',
      help: 'treat requests without credentials as system:anonymous; always false with AlwaysAllow',
      default: 'true',
    },
    'enable-bootstrap-token-auth': {
      type: 'switch',
      help: 'authenticate joining nodes with tokens from Secrets of type bootstrap.kubernetes.io/token in kube-system',
      defaults: { master: 'true' },
    },
    'authentication-config': {
      type: 'file',
      help: 'AuthenticationConfiguration file: token issuers and paths that allow anonymous requests; reloaded when it changes',
    },
    'authentication-token-webhook-config-file': {
      type: 'file',
      help: 'kubeconfig of a webhook that authenticates tokens',
      secret: true,
    },
    'authentication-token-webhook-version': {
      type: 'text',
      value: 'VERSION',
      help: 'TokenReview version to send to the webhook: v1 or v1beta1',
      default: 'v1beta1',
    },
    'authentication-token-webhook-cache-ttl': {
      type: 'duration',
      help: "how long to cache the token webhook's responses",
      default: '2m',
    },
  },
);

/** The settings for one token issuer, which --authentication-config replaces. */
export const OIDC_SETTINGS = section(
  { modes: APISERVER_MODES, group: 'OpenID Connect', cluster: 'authentication' },
  {
    'oidc-issuer-url': { type: 'text', value: 'URL', help: 'https URL of the OpenID Connect issuer' },
    'oidc-client-id': { type: 'text', value: 'ID', help: 'audience that OpenID Connect tokens must have' },
    'oidc-ca-file': {
      type: 'file',
      help: "CA bundle that verifies the issuer's certificate",
      derived: "the system's CAs",
    },
    'oidc-username-claim': { type: 'text', value: 'CLAIM', help: 'claim to use as the user name', default: 'sub' },
    'oidc-username-prefix': {
      type: 'text',
      help: 'prefix for user names; - disables it',
      derived: 'the issuer URL and #, or none for the email claim',
    },
    'oidc-groups-claim': { type: 'text', value: 'CLAIM', help: "claim to use as the user's groups" },
    'oidc-groups-prefix': { type: 'text', help: 'prefix for group names' },
    'oidc-signing-algs': { type: 'list', help: 'accepted token signing algorithms', default: 'RS256' },
    'oidc-required-claim': {
      type: 'map',
      value: 'CLAIM=VALUE',
      help: 'a claim that a token must have; repeatable',
      separator: '\n',
    },
  },
);

const SERVICE_ACCOUNTS = section(
  { modes: APISERVER_MODES, group: 'Service accounts' },
  {
    'service-account-key-file': {
      type: 'files',
      help: 'keys that verify service-account tokens; repeatable',
      secret: true,
      cluster: 'authentication',
    },
    'service-account-signing-key-file': {
      type: 'file',
      help: 'key that signs service-account tokens',
      managed: ['master'],
    },
    'service-account-issuer': {
      type: 'list',
      value: 'URL',
      help: 'issuer of service-account tokens; repeatable, the first one signs',
      default: 'https://kubernetes.default.svc.cluster.local',
      cluster: 'issuer',
    },
    'service-account-jwks-uri': {
      type: 'text',
      value: 'URL',
      help: 'URL of the public keys, as published in the discovery document',
      cluster: 'authentication',
    },
    'service-account-max-token-expiration': {
      type: 'duration',
      help: 'maximum lifetime of a service-account token; 0 means no limit',
      default: '0',
      cluster: 'authentication',
    },
    'service-account-extend-token-expiration': {
      type: 'switch',
      help: "keep the tokens of Pods' default volumes valid for a year, or for the maximum lifetime if that is shorter",
      default: 'true',
      cluster: 'authentication',
    },
    'api-audiences': { type: 'list', help: 'accepted token audiences', derived: 'the issuers', cluster: 'issuer' },
    'service-account-lookup': {
      type: 'switch',
      help: 'check that the Secret and the ServiceAccount of a legacy token still exist; without it, such a token cannot be revoked',
      default: 'true',
      cluster: 'authentication',
    },
  },
);

/** The settings that decide who a client is. */
export const AUTHENTICATION_SETTINGS = { ...METHODS, ...OIDC_SETTINGS, ...SERVICE_ACCOUNTS };
