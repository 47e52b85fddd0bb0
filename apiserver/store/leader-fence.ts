import type { KvClient } from '../../etcd-client/kv-client.ts';
import { decodeKeyValue } from '../../proto/gen/etcd.ts';
import { ApiError } from '../errors.ts';

/** One period of leadership. A write that carries it is applied only while `key` is still at `revision`. */
export interface LeaderFence {
  /** The store that holds the key. */
  readonly kv: KvClient;
  readonly key: string;
  readonly revision: number;
  /** Called when a write finds that the leadership has ended. */
  readonly onLost: () => void;
}

/** Checks the result of reading the fence's key. Errors: ApiError 409 if the leadership has ended. */
export function checkLeader(fence: LeaderFence, [held]: readonly Uint8Array[]): void {
  if (held !== undefined && decodeKeyValue(held).modRevision === fence.revision) return;
  fence.onLost();
  throw new ApiError(409, 'Conflict', 'this server no longer leads the controllers');
}
