import type { Duplex } from 'node:stream';
import { StoreError } from '../base/store-error.ts';
import { BUSY, GrpcCode, type GrpcStatus, STATUS_TABLE, statusOf } from '../etcd-client/status.ts';
import type { Logger } from '../io/interfaces.ts';
import type { MemoryBudget } from '../io/memory-budget.ts';
import { KVService, LeaseService, WatchService } from '../proto/gen/etcd.ts';
import type { ConnectionOptions } from './connection-options.ts';
import { wireStatusOf } from './errors.ts';
import type { RpcMetrics } from './metrics.ts';

/** The dependencies of every transport, besides its handlers. */
export interface GrpcTransportOptions {
  readonly metrics: RpcMetrics;
  readonly logger: Logger;
  readonly connections: ConnectionOptions;
  /** Unlimited if omitted. */
  readonly budget?: MemoryBudget;
}

/** Serves handlers on connections that were accepted elsewhere. */
export interface GrpcTransport {
  /** Takes over a connection that is about to speak HTTP/2. */
  accept(connection: Duplex): void;
  /** Asks clients to reconnect elsewhere. Resolves when their calls have ended or their connections are closed. */
  close(): Promise<void>;
}

/**
 * Returns the status of a failed call. An unexpected error is logged and hidden from the client, unless the call was
 * cancelled (`isAbandoned`), which is then the likelier cause.
 */
export function failedCallStatus(path: string, error: unknown, isAbandoned: boolean, logger: Logger): GrpcStatus {
  const status = wireStatusOf(error);
  if (status !== undefined) return status;
  if (isAbandoned) return statusOf(new StoreError('REQUEST_CANCELED'));
  logger.error({ path, error }, 'a call failed with an internal error');
  return { code: GrpcCode.INTERNAL, text: 'internal error' };
}

/** The calls that add no entry to the log, and that etcd's clients repeat or reconnect. */
const REPEATED: ReadonlySet<string> = new Set([
  KVService.Range.path,
  KVService.RangeStream.path,
  WatchService.Watch.path,
  LeaseService.LeaseKeepAlive.path,
  LeaseService.LeaseTimeToLive.path,
  LeaseService.LeaseLeases.path,
]);

/** Returns a call's status in the form after which etcd's clients try again, if that can help. */
export function retriableStatus(path: string, status: GrpcStatus): GrpcStatus {
  if (status.text === STATUS_TABLE.TOO_MANY_REQUESTS.text && REPEATED.has(path)) return BUSY;
  // After the reconnect, only the watcher of the large response is cancelled, if that still does not fit.
  return status.text === STATUS_TABLE.RESPONSE_TOO_LARGE.text && path === WatchService.Watch.path ? BUSY : status;
}
