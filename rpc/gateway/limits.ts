import { RPC_LIMITS } from '../limits.ts';

/** The limits of the JSON gateway. Sizes are in bytes, and times in milliseconds. */
export const GATEWAY_LIMITS = {
  /** Maximum size of one JSON value; a larger one fails with RESOURCE_EXHAUSTED. Base64 expands data by 4/3. */
  maxValueBytes: RPC_LIMITS.maxCollectedBytes,
  /** Maximum nesting of objects and arrays. */
  maxDepth: 1_000,
  /** The timeout for receiving a call's single request. */
  bodyTimeoutMs: 60_000,
} as const;
