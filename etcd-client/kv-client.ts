import type {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  HashKVResponse,
  HashResponse,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  SnapshotResponse,
  StatusResponse,
  TxnRequest,
  TxnResponse,
  WatchCreateRequest,
  WatchResponse,
} from '../proto/gen/etcd.ts';
import type { CallCredentials, CallOptions } from './call-options.ts';
import type { ClusterClient } from './cluster-client.ts';

export type { CallCredentials, CallOptions } from './call-options.ts';

/**
 * A stream of watchers with the etcd API's semantics. A watcher's `created` response precedes its events, all events of
 * a revision arrive together (unless `fragment` is set), and a consumer that does not pull slows only itself.
 */
export interface WatchStream {
  /** Starts a watcher; the response with `created` carries its id. */
  create(request: WatchCreateRequest): void;
  cancel(watchId: number): void;
  /** Requests one response with watch id -1, which is sent once every watcher of the stream is synced. */
  requestProgress(): void;
  /**
   * Returns one or more responses, or undefined once the stream has ended. Calls must not overlap. Errors: StoreError.
   */
  next(): Promise<readonly WatchResponse[] | undefined>;
  close(): void;
}

/**
 * The store as `rpc/` and `apiserver/` use it: in-process in a member, or etcd v3 over gRPC. Methods fail with
 * StoreError.
 */
export interface KvClient extends ClusterClient {
  range(request: RangeRequest, options?: CallOptions): Promise<RangeResponse>;
  /**
   * Streams a Range in pieces, at one revision. The `kvs` are disjoint and in key order; the last piece has `header`,
   * `more` and `count`. Each piece is read after the previous one is consumed.
   * Errors: those of `range`; UNIMPLEMENTED for sort orders and filters, and from etcd before 3.7.
   */
  rangeStream(request: RangeRequest, options?: CallOptions): AsyncIterable<RangeResponse>;
  put(request: PutRequest, options?: CallOptions): Promise<PutResponse>;
  deleteRange(request: DeleteRangeRequest, options?: CallOptions): Promise<DeleteRangeResponse>;
  txn(request: TxnRequest, options?: CallOptions): Promise<TxnResponse>;
  compact(request: CompactionRequest, options?: CallOptions): Promise<CompactionResponse>;
  /**
   * Opens a watch stream. With `requireLeader` (metadata `hasleader`), it fails with NO_LEADER if the member has no
   * leader.
   */
  watch(options?: { readonly requireLeader?: boolean; readonly credentials?: CallCredentials }): WatchStream;
  leaseGrant(request: LeaseGrantRequest, options?: CallOptions): Promise<LeaseGrantResponse>;
  leaseRevoke(request: LeaseRevokeRequest, options?: CallOptions): Promise<LeaseRevokeResponse>;
  /** Renews a lease once. A missing lease gets TTL 0. */
  leaseKeepAlive(id: bigint, options?: CallOptions): Promise<LeaseKeepAliveResponse>;
  leaseTimeToLive(request: LeaseTimeToLiveRequest, options?: CallOptions): Promise<LeaseTimeToLiveResponse>;
  leaseLeases(options?: CallOptions): Promise<LeaseLeasesResponse>;
  status(options?: CallOptions): Promise<StatusResponse>;
  hashKv(request: { readonly revision: number }, options?: CallOptions): Promise<HashKVResponse>;
  /** Returns a hash of a snapshot's contents, excluding the applied position. As in etcd, it is meant for tests. */
  hash(options?: CallOptions): Promise<HashResponse>;
  /**
   * Streams one member's store at one point in time as an etcd snapshot file. The last piece is the 32-byte SHA-256 of
   * the others. Pieces are produced on demand; cancel or end the iteration to stop. There is no timeout unless
   * `timeoutMs` is set.
   */
  snapshot(options?: CallOptions): AsyncIterable<SnapshotResponse>;
  close(): Promise<void>;
}
