/** Bounds on the certificate requests and keys that clients send. Input beyond one is rejected as malformed. */
export const PKI_LIMITS = {
  /** A request with a thousand DNS names, or the largest RSA key, is smaller. */
  maxDerBytes: 128 * 1024,
  maxDerElements: 4096,
  maxDerDepth: 32,
  /** Go's limit. */
  minRsaBits: 1024,
  /** Go's limit. The cost of verifying a signature grows with the exponent. */
  maxRsaExponentBytes: 4,
} as const;
