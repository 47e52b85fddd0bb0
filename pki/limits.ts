/** The limits of this module. A client's certificate request or key beyond one is rejected as malformed. */
export const PKI_LIMITS = {
  /** A request with a thousand DNS names, or the largest RSA key, is smaller. */
  maxDerBytes: 128 * 1024,
  maxDerElements: 4096,
  maxDerDepth: 32,
  /** Go's limit. */
  minRsaBits: 1024,
  /** Go's limit. The cost of verifying a signature grows with the exponent. */
  maxRsaExponentBytes: 4,
  /** The memory for the results of checks of stored keys. */
  checkResultBytes: 32 * 1024,
} as const;
