import type { Flag } from '../flag.ts';

/**
 * The flags for external token issuers and for authentication and authorization webhooks, with kube-apiserver's names
 * and defaults.
 */
export const IDENTITY_FLAGS: readonly Flag[] = [
  {
    name: 'authentication-config',
    value: 'FILE',
    help: 'AuthenticationConfiguration file: token issuers and paths that allow anonymous requests; reloaded when it changes',
  },
  { name: 'oidc-issuer-url', value: 'URL', help: 'https URL of the OpenID Connect issuer' },
  { name: 'oidc-client-id', value: 'ID', help: 'audience that OpenID Connect tokens must have' },
  {
    name: 'oidc-ca-file',
    value: 'FILE',
    help: "CA bundle that verifies the issuer's certificate (default: the system's CAs)",
  },
  { name: 'oidc-username-claim', value: 'CLAIM', help: 'claim to use as the user name', default: 'sub' },
  {
    name: 'oidc-username-prefix',
    value: 'TEXT',
    help: 'prefix for user names; - disables it (default: the issuer URL and #, or none for the email claim)',
  },
  { name: 'oidc-groups-claim', value: 'CLAIM', help: "claim to use as the user's groups" },
  { name: 'oidc-groups-prefix', value: 'TEXT', help: 'prefix for group names' },
  { name: 'oidc-signing-algs', value: 'NAMES', help: 'accepted token signing algorithms', default: 'RS256' },
  {
    name: 'oidc-required-claim',
    value: 'CLAIM=VALUE',
    help: 'a claim that a token must have; repeatable',
    repeatable: true,
    separator: '\n',
  },
  {
    name: 'authentication-token-webhook-config-file',
    value: 'FILE',
    help: 'kubeconfig of a webhook that authenticates tokens',
  },
  {
    name: 'authentication-token-webhook-version',
    value: 'VERSION',
    help: 'TokenReview version to send to the webhook: v1 or v1beta1',
    default: 'v1beta1',
  },
  {
    name: 'authentication-token-webhook-cache-ttl',
    value: 'DURATION',
    help: "how long to cache the token webhook's responses",
    default: '2m',
  },
  {
    name: 'authorization-config',
    value: 'FILE',
    help: 'AuthorizationConfiguration file with the authorizers, including webhooks; replaces --authorization-mode',
  },
  {
    name: 'authorization-webhook-config-file',
    value: 'FILE',
    help: 'kubeconfig of the webhook for the Webhook mode',
  },
  {
    name: 'authorization-webhook-version',
    value: 'VERSION',
    help: 'SubjectAccessReview version to send to the webhook: v1 or v1beta1',
    default: 'v1beta1',
  },
  {
    name: 'authorization-webhook-cache-authorized-ttl',
    value: 'DURATION',
    help: 'how long to cache webhook responses that allow a request',
    default: '5m',
  },
  {
    name: 'authorization-webhook-cache-unauthorized-ttl',
    value: 'DURATION',
    help: 'how long to cache webhook responses that deny a request',
    default: '30s',
  },
];
