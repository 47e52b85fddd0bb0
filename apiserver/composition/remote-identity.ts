import type { Authenticator } from '../authn/authenticator.ts';
import type { AuthenticationConfiguration } from '../authn/oidc/config.ts';
import type { KeyFetches } from '../authn/oidc/issuer-keys.ts';
import { Issuers } from '../authn/oidc/issuers.ts';
import { SIGNING_ALGORITHMS } from '../authn/oidc/oidc-authenticator.ts';
import { tokenWebhook } from '../authn/token-webhook.ts';
import type { WebhookTarget } from '../webhooks/kubeconfig-file.ts';
import { WebhookServer } from '../webhooks/webhook-server.ts';

/** External services that authenticate tokens. */
export interface RemoteIdentitySettings {
  /** Token issuers. If absent, none can be added later either. */
  readonly jwt?: AuthenticationConfiguration['jwt'];
  /** Default: all supported algorithms. */
  readonly signingAlgorithms?: readonly string[];
  readonly tokenWebhook?: {
    readonly target: WebhookTarget;
    readonly version: 'v1' | 'v1beta1';
    readonly cacheTtlMs: number;
  };
}

export interface RemoteIdentity {
  /** Tried in order, after the local authenticators. */
  readonly authenticators: readonly Authenticator[];
  /** Takes the tokens of other issuers from when these have been found. */
  useIssuers(jwt: AuthenticationConfiguration['jwt']): Promise<void>;
  readonly keyFetches: () => readonly KeyFetches[];
  close(): void;
}

export function buildRemoteIdentity(
  { jwt, signingAlgorithms = SIGNING_ALGORITHMS, tokenWebhook: webhook }: RemoteIdentitySettings,
  parts: {
    readonly apiAudiences: readonly string[];
    readonly onError: (what: string, error: unknown) => void;
  },
): RemoteIdentity {
  const closed = new AbortController();
  const issuers =
    jwt === undefined
      ? undefined
      : new Issuers(jwt, { ...parts, algorithms: signingAlgorithms, signal: closed.signal });
  const server = webhook === undefined ? undefined : new WebhookServer(webhook.target);
  return {
    authenticators: [
      ...(issuers === undefined ? [] : [issuers]),
      ...(webhook === undefined || server === undefined ? [] : [tokenWebhook(server, { ...webhook, ...parts })]),
    ],
    useIssuers: async (changed) => issuers?.replace(changed),
    keyFetches: () => issuers?.keyFetches ?? [],
    close: () => {
      closed.abort();
      server?.close();
    },
  };
}
