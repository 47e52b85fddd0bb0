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
  /** Once the unsent responses of one user occupy this much memory, further large reads get 429. */
  maxUnsentBytes: 256 * 1024 * 1024,
  /** The same for writes, which get 504. It is higher, because they have taken effect. */
  maxUnsentBytesForWrites: 384 * 1024 * 1024,
  /** The most that one response counts, so that a single long list does not exclude all others. */
  maxCountedBytes: 64 * 1024 * 1024,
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

assert(
  FILTER_LIMITS.maxUnsentBytes + FILTER_LIMITS.maxCountedBytes < FILTER_LIMITS.maxUnsentBytesForWrites,
  'reads leave memory for writes',
);
assert(FILTER_LIMITS.warningCutChars < FILTER_LIMITS.maxWarningChars, 'a cut warning must fit');
