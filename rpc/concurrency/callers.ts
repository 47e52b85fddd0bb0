import { StoreError } from '../../base/store-error.ts';
import { GrpcCode, statusOf } from '../../etcd-client/status.ts';
import { RpcError } from '../errors.ts';
import { RPC_LIMITS } from '../limits.ts';
import type { CallContext } from '../service.ts';

/**
 * Runs work that etcd implements on its own client. A store error keeps its message but gets the code UNKNOWN, unless
 * the call was cancelled or timed out. Source: etcd v3lock and v3election, which return clientv3's errors unchanged.
 */
export async function asClientOfTheStore<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (error.code === 'REQUEST_CANCELED' || error.code === 'DEADLINE_EXCEEDED') throw error;
    throw new RpcError(GrpcCode.UNKNOWN, statusOf(error).text);
  }
}

/** Returns a context for steps that must be completed or undone even if the caller has cancelled. */
export function withoutCaller(context: CallContext): CallContext {
  return { ...context, signal: new AbortController().signal, timeoutMs: RPC_LIMITS.undoTimeoutMs };
}

/** Throws if the caller has cancelled. */
export function checkCaller(context: CallContext): void {
  if (context.signal.aborted) throw new StoreError('REQUEST_CANCELED');
}
