import { StoreError } from '../base/store-error.ts';
import { GrpcCode, type GrpcStatus, statusOf } from '../etcd-client/status.ts';
import { WireError } from '../proto/reader.ts';

/** An error with its own gRPC status, raised by the RPC layer rather than the store. */
export class RpcError extends Error {
  override readonly name = 'RpcError';
  readonly status: GrpcStatus;

  constructor(code: number, text: string) {
    super(text);
    this.status = { code, text };
  }
}

/**
 * Returns the gRPC status of an error, or undefined for an internal bug, which must be logged and hidden from clients.
 */
export function wireStatusOf(error: unknown): GrpcStatus | undefined {
  if (error instanceof StoreError) return statusOf(error);
  if (error instanceof RpcError) return error.status;
  if (error instanceof WireError) {
    return { code: GrpcCode.INTERNAL, text: `grpc: error unmarshalling request: ${error.message}` };
  }
  return undefined;
}

/** Returns grpc-go's error for a method that this server does not implement. */
export function unimplemented(method: string): RpcError {
  return new RpcError(GrpcCode.UNIMPLEMENTED, `method ${method} not implemented`);
}
