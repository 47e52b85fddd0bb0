import { MIRROR_LIMITS } from '../../backup/limits.ts';
import { StoreError } from '../../base/store-error.ts';
import type { GrpcClient } from '../../etcd-client/grpc-client.ts';
import type { Logger } from '../../io/interfaces.ts';
import type { Member } from '../../member/member.ts';
import { hasSameAuth } from '../../takeover/copier.ts';

/**
 * Returns a check of whether the store's users and roles differ from those of its copy. A watch does not report them,
 * and only a snapshot has the passwords. etcd logs each request for their revision, so most calls make none.
 */
export function watchAuth(
  copy: Member,
  { kv, logger, signal }: { readonly kv: GrpcClient; readonly logger: Logger; readonly signal: AbortSignal },
): () => Promise<boolean> {
  const { clock } = copy.io;
  let dueMs = clock.nowMs() + MIRROR_LIMITS.authMs;
  return async () => {
    if (clock.nowMs() < dueMs) return false;
    try {
      const isSame = await hasSameAuth(copy, kv, { timeoutMs: MIRROR_LIMITS.callMs, signal });
      dueMs = clock.nowMs() + MIRROR_LIMITS.authMs;
      return !isSame;
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'UNIMPLEMENTED') throw error;
      logger.warn({}, 'an etcd before 3.5 does not report changes of users and roles, so the archive lacks them');
      dueMs = Number.POSITIVE_INFINITY;
      return false;
    }
  };
}
