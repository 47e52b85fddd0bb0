import { utf8Bytes, utf8Text } from '../../../base/bytes.ts';
import { StoreError, type StoreErrorCode } from '../../../base/store-error.ts';
import type { CallOptions, KvClient } from '../../../etcd-client/kv-client.ts';
import {
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  type RangeResponse,
} from '../../../proto/gen/etcd.ts';
import type { Method } from '../../../proto/method.ts';
import { LINK_LIMITS } from './limits.ts';

/** The types of frames. Each of `CALLS` has one more. */
export const FRAME = {
  /** From the member: the response to a call, or one response of a watch stream. */
  response: 0,
  /** From the member: ends a call or a stream. */
  error: 1,
  /** From the client: ends a call or a stream. */
  cancel: 2,
  /** Opens a watch stream. The payload is one byte for `requireLeader`. */
  watch: 3,
  watchRequest: 4,
  /** The consumer of a watch stream has taken another half of its window. */
  credit: 5,
} as const;

/** A unary call. */
export interface Call<Request, Response> {
  readonly type: number;
  readonly method: Method<Request, Response>;
  /** Runs an encoded request, and returns the encoder of its response. */
  serve(kv: KvClient, request: Uint8Array, options: CallOptions): Promise<() => Uint8Array>;
}

let nextType = Object.keys(FRAME).length;

function define<Request, Response>(
  method: Method<Request, Response>,
  run: (kv: KvClient, request: Request, options: CallOptions) => Promise<Response>,
): Call<Request, Response> {
  return {
    type: nextType++,
    method,
    serve: async (kv, request, options) => {
      const response = await run(kv, method.decodeRequest(request), options);
      return () => method.encodeResponse(response);
    },
  };
}

/** The unary calls of a KvClient, with etcd's messages. */
export const CALLS = {
  range: define(KVService.Range, (kv, request, options) => kv.range(request, options)),
  put: define(KVService.Put, (kv, request, options) => kv.put(request, options)),
  deleteRange: define(KVService.DeleteRange, (kv, request, options) => kv.deleteRange(request, options)),
  txn: define(KVService.Txn, (kv, request, options) => kv.txn(request, options)),
  compact: define(KVService.Compact, (kv, request, options) => kv.compact(request, options)),
  leaseGrant: define(LeaseService.LeaseGrant, (kv, request, options) => kv.leaseGrant(request, options)),
  leaseRevoke: define(LeaseService.LeaseRevoke, (kv, request, options) => kv.leaseRevoke(request, options)),
  leaseTimeToLive: define(LeaseService.LeaseTimeToLive, (kv, request, options) => kv.leaseTimeToLive(request, options)),
  memberList: define(ClusterService.MemberList, (kv, request, options) => kv.memberList(request, options)),
  memberAdd: define(ClusterService.MemberAdd, (kv, request, options) => kv.memberAdd(request, options)),
  memberRemove: define(ClusterService.MemberRemove, (kv, request, options) => kv.memberRemove(request, options)),
  memberUpdate: define(ClusterService.MemberUpdate, (kv, request, options) => kv.memberUpdate(request, options)),
  memberPromote: define(ClusterService.MemberPromote, (kv, request, options) => kv.memberPromote(request, options)),
  moveLeader: define(MaintenanceService.MoveLeader, (kv, request, options) => kv.moveLeader(request, options)),
  alarm: define(MaintenanceService.Alarm, (kv, request, options) => kv.alarm(request, options)),
  downgrade: define(MaintenanceService.Downgrade, (kv, request, options) => kv.downgrade(request, options)),
  hashKv: define(MaintenanceService.HashKV, (kv, request, options) => kv.hashKv(request, options)),
  leaseKeepAlive: define(LeaseService.LeaseKeepAlive, (kv, { ID }, options) => kv.leaseKeepAlive(ID, options)),
  leaseLeases: define(LeaseService.LeaseLeases, (kv, _, options) => kv.leaseLeases(options)),
  status: define(MaintenanceService.Status, (kv, _, options) => kv.status(options)),
  hash: define(MaintenanceService.Hash, (kv, _, options) => kv.hash(options)),
  defragment: define(MaintenanceService.Defragment, (kv, _, options) => kv.defragment(options)),
  page: define(KVService.Range, async (kv, request, options) => firstPage(await kv.range(request, options))),
} as const;

/**
 * Cuts a response down to one page. That is cheap, because the member's response refers to its own values, which are
 * copied only when it is encoded.
 */
function firstPage(response: RangeResponse): RangeResponse {
  let sizeBytes = 0;
  for (const [index, { length }] of response.kvs.entries()) {
    if (sizeBytes >= LINK_LIMITS.pageBytes) return { ...response, kvs: response.kvs.slice(0, index), more: true };
    sizeBytes += length;
  }
  return response;
}

/** Encodes an error with all that a StoreError has. Any other error becomes INTERNAL. */
export function encodeError(error: unknown): Uint8Array {
  const { code, message, compactRevision } =
    error instanceof StoreError ? error : new StoreError('INTERNAL', String(error));
  return utf8Bytes(JSON.stringify({ code, message, compactRevision }));
}

/** Reverses `encodeError`. */
export function decodeError(bytes: Uint8Array): StoreError {
  const fields = JSON.parse(utf8Text(bytes)) as { code: StoreErrorCode; message: string; compactRevision?: number };
  return new StoreError(fields.code, fields.message, fields);
}
