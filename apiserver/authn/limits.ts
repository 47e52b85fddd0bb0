/** Limits of authentication. */

/** The cached claims of tokens with verified signatures. */
export const TOKEN_CACHE_BYTES = 8 * 1024 * 1024;
/**
 * A verified signature is not verified again for this time. The objects that the token is bound to are looked up every
 * time.
 */
export const TOKEN_CACHE_TTL_MS = 10_000;
/** The cache is emptied at this interval, which removes the tokens that are no longer used. */
export const TOKEN_CACHE_SWEEP_MS = 60_000;
/** The minimum and maximum lifetime that a TokenRequest may specify. */
export const MIN_EXPIRATION_SECONDS = 600;
export const MAX_EXPIRATION_SECONDS = 2 ** 32;
/** The lifetime that the token volume of a Pod requests. Such tokens are extended for clients that never reload them. */
export const EXTENDABLE_EXPIRATION_SECONDS = 3607;
export const EXTENDED_EXPIRATION_SECONDS = 365 * 24 * 3600;
/** A deleted object keeps its tokens alive for at most this long after its deletion time. */
export const DELETION_LEEWAY_MS = 60_000;
/**
 * The limit of one request to the authentication webhook, including its retries. Source: apiserver util/webhook
 * defaultRequestTimeout.
 */
export const WEBHOOK_TIMEOUT_MS = 30_000;
