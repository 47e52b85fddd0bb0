import { RPC_LIMITS } from './limits.ts';

/** The limits and keepalive settings of one gRPC connection. Times are in milliseconds. */
export interface ConnectionOptions {
  /** Maximum concurrent calls (etcd's --max-concurrent-streams), capped at RPC_LIMITS.maxStreamsPerConnection. */
  readonly maxStreams: number;
  /** A client that pings more often gets ENHANCE_YOUR_CALM (--grpc-keepalive-min-time). */
  readonly keepaliveMinTimeMs: number;
  /** Idle time after which the client is pinged (--grpc-keepalive-interval); 0 disables pings. */
  readonly keepaliveTimeMs: number;
  /** How long the client may take to answer a ping (--grpc-keepalive-timeout). */
  readonly keepaliveTimeoutMs: number;
}

/** The defaults, which flags can override. */
export const CONNECTION_DEFAULTS: ConnectionOptions = {
  maxStreams: RPC_LIMITS.maxStreamsPerConnection,
  keepaliveMinTimeMs: RPC_LIMITS.keepaliveMinTimeMs,
  keepaliveTimeMs: RPC_LIMITS.keepaliveTimeMs,
  keepaliveTimeoutMs: RPC_LIMITS.keepaliveTimeoutMs,
};

/** The gRPC servers: `own` is rpc/grpc, `grpc-js` is the library, which needs several times the CPU for a call. */
export const TRANSPORT_NAMES = ['own', 'grpc-js'] as const;
export type TransportName = (typeof TRANSPORT_NAMES)[number];
