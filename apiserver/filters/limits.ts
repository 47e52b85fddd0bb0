import { assert } from '../../base/assert.ts';

/** Limits of the filter chain. Source: apiserver pkg/server/config.go. */
export const FILTER_LIMITS = {
  /** Maximum number of read requests in flight, excluding watches. Further ones get 429. */
  maxReadsInFlight: 400,
  /** Maximum number of write requests in flight. */
  maxWritesInFlight: 200,
  retryAfterSeconds: 1,
  /** The timeout of requests other than watches. */
  requestTimeoutMs: 60_000,
  /** Query timeout= can only shorten it. */
  minTimeoutMs: 1,
  /** Writes get 504 at this multiple of a user's limit on unsent responses. It is higher, because they have taken effect. */
  unsentFactorForWrites: 1.5,
  /** The largest part of that limit that one response counts, so that a single long list does not exclude all others. */
  maxCountedShare: 1 / 4,
  /** The least that a watch counts while its socket is full. */
  fullSocketBytes: 128 * 1024,
  /** Smaller responses are neither counted nor rejected. */
  minCountedBytes: 16 * 1024,
  /**
   * Maximum total characters of a response's Warning headers. Beyond it, each is truncated. Source: filters/warning.go.
   */
  maxWarningChars: 4_096,
  warningCutChars: 256,
  /** Groups and extra values that one request may impersonate. */
  maxImpersonatedValues: 4_096,
} as const;

assert(1 + FILTER_LIMITS.maxCountedShare < FILTER_LIMITS.unsentFactorForWrites, 'reads leave memory for writes');
assert(FILTER_LIMITS.warningCutChars < FILTER_LIMITS.maxWarningChars, 'a cut warning must fit');
