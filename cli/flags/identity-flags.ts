import type { Flag } from './flag.ts';

/**
 * The flags about tokens of other issuers, and about webhooks that authenticate and authorize: kube-apiserver's names
 * and defaults.
 */
export const IDENTITY_FLAGS: readonly Flag[] = [
  {
    name: 'authentication-config',
    value: 'FILE',
    help: 'issuers of tokens, and where requests may be anonymous (AuthenticationConfiguration); read again when it changes',
  },
  { name: 'oidc-issuer-url', value: 'URL', help: 'issuer of OpenID Connect tokens, with https' },
  { name: 'oidc-client-id', value: 'ID', help: 'audience that these tokens must have' },
  { name: 'oidc-ca-file', value: 'FILE', help: "CA of the issuer's certificate (default: the system's CAs)" },
  { name: 'oidc-username-claim', value: 'CLAIM', help: "claim with the user's name", default: 'sub' },
  {
    name: 'oidc-username-prefix',
    value: 'TEXT',
    help: 'prefix of that name; -: none (default: URL# of the issuer, and none for the claim email)',
  },
  { name: 'oidc-groups-claim', value: 'CLAIM', help: "claim with the user's groups" },
  { name: 'oidc-groups-prefix', value: 'TEXT', help: 'prefix of their names' },
  { name: 'oidc-signing-algs', value: 'NAMES', help: 'algorithms that a token may be signed with', default: 'RS256' },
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
    help: 'version of the TokenReview that it gets: v1 or v1beta1',
    default: 'v1beta1',
  },
  {
    name: 'authentication-token-webhook-cache-ttl',
    value: 'DURATION',
    help: 'how long its answers are cached',
    default: '2m',
  },
  {
    name: 'authorization-config',
    value: 'FILE',
    help: 'authorizers, webhooks among them (AuthorizationConfiguration); in place of --authorization-mode',
  },
  {
    name: 'authorization-webhook-config-file',
    value: 'FILE',
    help: 'kubeconfig of the webhook of the mode Webhook',
  },
  {
    name: 'authorization-webhook-version',
    value: 'VERSION',
    help: 'version of the SubjectAccessReview that it gets: v1 or v1beta1',
    default: 'v1beta1',
  },
  {
    name: 'authorization-webhook-cache-authorized-ttl',
    value: 'DURATION',
    help: 'how long its answer is cached when it allows a request',
    default: '5m',
  },
  {
    name: 'authorization-webhook-cache-unauthorized-ttl',
    value: 'DURATION',
    help: 'how long its answer is cached when it denies a request',
    default: '30s',
  },
];
