import { assert } from '../../../base/assert.ts';

/** Limits of one WebSocket. */
export const WEBSOCKET_LIMITS = {
  /** A longer message of a client ends the connection with 1009. */
  maxMessageBytes: 1024 * 1024,
  /** A client is pinged this often, and dropped if it then sends nothing within the timeout. */
  pingIntervalMs: 30_000,
  pongTimeoutMs: 15_000,
} as const;

assert(
  WEBSOCKET_LIMITS.pongTimeoutMs < WEBSOCKET_LIMITS.pingIntervalMs,
  'a ping must time out before the next is sent',
);
