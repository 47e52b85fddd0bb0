import type { Clock } from '../../io/interfaces.ts';
import type { Secret } from '../api/core/secret.ts';
import type { Authenticator } from './authenticator.ts';
import { bootstrapTokenAuthenticator } from './bootstrap-token.ts';
import { authenticatorChain, tokenAuthenticators } from './chain.ts';
import { type ObjectLookup, serviceAccountAuthenticator } from './service-account.ts';
import { TokenVerifier } from './service-account-token.ts';
import { tokenFileAuthenticator } from './token-file.ts';
import type { VerifyingKey } from './token-keys.ts';
import { x509Authenticator } from './x509.ts';

/** The authenticators of an API server. */
export interface AuthenticationOptions {
  readonly clock: Clock;
  /** Requests without credentials are system:anonymous: everywhere, or on these paths. */
  readonly anonymous: () => boolean | readonly string[];
  readonly tokenFile?: { readonly path: string; readonly csv: string };
  readonly serviceAccount?: {
    readonly keys: readonly VerifyingKey[];
    readonly issuers: readonly string[];
    readonly apiAudiences: readonly string[];
    readonly lookup: ObjectLookup;
    readonly skipsLegacyLookup?: boolean | undefined;
    /** Called when the token that a Secret holds is used. */
    readonly onLegacyUse?: (secret: Secret) => void;
  };
  /** Finds a Secret in kube-system by name. If absent, bootstrap tokens are not accepted. */
  readonly bootstrapSecretOf?: ((name: string) => Promise<Secret | undefined>) | undefined;
  /** Authenticators outside this server, for tokens that it does not know itself. */
  readonly remote?: readonly Authenticator[];
}

/** Builds the authenticator chains for requests (`requests`) and for TokenReview (`tokens`). */
export function buildAuthentication(options: AuthenticationOptions): {
  readonly requests: Authenticator;
  readonly tokens: Authenticator;
} {
  const tokens: Authenticator[] = [];
  if (options.tokenFile !== undefined)
    tokens.push(
      tokenFileAuthenticator(options.tokenFile.csv, options.tokenFile.path, options.serviceAccount?.apiAudiences),
    );
  if (options.serviceAccount !== undefined) {
    const { keys, issuers, apiAudiences, lookup, onLegacyUse, skipsLegacyLookup } = options.serviceAccount;
    tokens.push(
      serviceAccountAuthenticator({
        verifier: new TokenVerifier(keys, issuers),
        lookup,
        apiAudiences,
        clock: options.clock,
        onLegacyUse,
        skipsLegacyLookup,
      }),
    );
  }
  if (options.bootstrapSecretOf !== undefined)
    tokens.push(
      bootstrapTokenAuthenticator({
        secretOf: options.bootstrapSecretOf,
        apiAudiences: options.serviceAccount?.apiAudiences ?? [],
        clock: options.clock,
      }),
    );
  // External issuers come last, because their keys may have to be fetched.
  tokens.push(...(options.remote ?? []));
  return {
    requests: authenticatorChain([x509Authenticator, ...tokens], { anonymous: options.anonymous }),
    tokens: tokenAuthenticators(tokens),
  };
}
