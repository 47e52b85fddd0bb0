/** The limits of the link between a master's API server and its member. */
export const LINK_LIMITS = {
  /** Frames are encoded and written in batches of about this size. A write has one of pages, and one of others. */
  batchBytes: 1024 * 1024,
  /** A page of a Range ends with the value that reaches this size. */
  pageBytes: 4 * 1024 * 1024,
  /** A watch stream pauses at this many bytes that its consumer has not taken. The member's hub then keeps its place. */
  watchWindowBytes: 1024 * 1024,
  /** After so many writes of events in close succession, and of nothing else, further events wait up to this long. */
  promptWrites: 4,
  gatherMs: 5,
  /** Each end frees its short-lived buffers after this much traffic. */
  collectedBytes: 2 * 1024 * 1024,
  /** The member's own timeouts are shorter, so a call reaches this one only if the member's process is frozen. */
  callMs: 60_000,
} as const;
