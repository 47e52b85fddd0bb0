/** Limits of requests to token issuers. */
export const OIDC_LIMITS = {
  /** The limit of one request to an issuer. */
  timeoutMs: 10_000,
  /** Maximum size of an issuer's response. */
  documentBytes: 1024 * 1024,
  /** Delay before an unreachable issuer is retried. Source: apiserver plugin/pkg/authenticator/token/oidc. */
  retryMs: 10_000,
  /**
   * Keys are read again for a token that none of them has signed, but not more often than this: any client can send
   * tokens.
   */
  refreshMs: 1_000,
  /**
   * How long a valid token is accepted without verifying its signature again. Source: kubeapiserver/options
   * TokenSuccessCacheTTL.
   */
  rememberedMs: 10_000,
  /** Allowed clock skew for a token's not-before time. Source: go-oidc. */
  notBeforeLeewayMs: 60_000,
} as const;
