import { assert } from '../../base/assert.ts';

/** Limits on the cost of one request. */
export const HANDLER_LIMITS = {
  /**
   * Longer responses are compressed for clients that accept gzip. Source: apiserver writers.go
   * defaultGzipThresholdBytes.
   */
  gzipThresholdBytes: 128 * 1024,
  /** Lists and bursts of events are written in pieces of this size. */
  chunkBytes: 128 * 1024,
  /** The memory for the protobuf and table rows of listed objects. Beyond it, each list derives them again. */
  formCacheBytes: 128 * 1024 * 1024,
  /** That memory is at most this part of the server's limit. A master's processes divide it. */
  formCacheShare: 1 / 16,
  /** That memory is released this long after its first use. */
  formCacheLifetimeMs: 120_000,
  /** How long a read with a resourceVersion waits for the cache. Source: cacher blockTimeout. */
  blockTimeoutMs: 3_000,
  /** Every generation of a cluster but the first has revisions from this one on. */
  laterGenerationRevision: 1e9,
  /** How far such a revision may be above the store's, and still be waited for. */
  futureRevisions: 1_000,
  /** A page at an older revision is served from the watch cache if at most this many events must be undone. */
  maxUndoneEvents: 10_000,
  /** A watch without timeoutSeconds lasts between this and twice as long. Source: MinRequestTimeout. */
  minWatchSeconds: 1_800,
  /** A watcher that is behind by at most this many events receives them at once and is up to date. */
  liveBacklogEvents: 64,
  /** How long and how often a resumed watch asks a store that is unavailable. Then it gets 410. */
  resumeTimeoutMs: 5_000,
  resumeRetryMs: 250,
  /** Larger batches of events are not written at once, but in the time slices of each watcher. */
  maxBurstBytes: 512 * 1024,
  bookmarkIntervalMs: 60_000,
  /** A further bookmark is sent this long before the watch times out. */
  beforeTimeoutMs: 2_000,
  /** How long a bookmark waits for the store's current revision. The end of a watch is delayed by at most this. */
  bookmarkWaitMs: 1_000,
  /** A watcher whose socket accepts no data for this long is terminated. */
  stalledWatchMs: 60_000,
  /** Longer responses are not indented. */
  maxPrettyBytes: 32 * 1024 * 1024,
  /** The same limit for YAML, which requires decoding. */
  maxYamlBytes: 1024 * 1024,
  /** How long one end of a tunnel may make no progress after the other has closed. */
  tunnelFlushIdleMs: 600_000,
  /** A translated WebSocket is closed after a longer message or silence. Source: x/net/websocket, apiserver util/proxy. */
  maxStreamMessageBytes: 32 * 1024 * 1024,
  streamIdleMs: 4 * 3_600_000,
  /** While the kubelet takes no input, its client is probed this often. The stream ends if that has left. */
  stalledInputMs: 5_000,
  /** A longer status of `exec`, which may quote the command, is replaced with an error. */
  maxCommandStatusBytes: 1024 * 1024,
  /** How long a kubelet or a Pod may take to accept a connection. */
  connectTimeoutMs: 30_000,
  /**
   * The longest error text of another server that is passed on. Source: apiserver registry/generic/rest maxReadLength.
   */
  maxForeignErrorBytes: 50_000,
  /** The proxy holds back this much of an unfinished HTML tag. The links of a longer one may stay unchanged. */
  maxHeldTagBytes: 8 * 1024,
} as const;

assert(HANDLER_LIMITS.bookmarkWaitMs < HANDLER_LIMITS.beforeTimeoutMs, 'a bookmark must precede the timeout');
