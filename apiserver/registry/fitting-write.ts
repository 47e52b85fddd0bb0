import { ApiError } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { withConversions } from '../scheme/remote-conversion.ts';
import type { ResourceDefinition } from './definition.ts';
import { bytesForStore, compactBytes } from './stored-form.ts';
import type { WriteTarget } from './write-target.ts';

/**
 * Encodes an object and writes it. If the store rejects the JSON as too large, a built-in object is written in protobuf,
 * as kube-apiserver stores it. If that is too large as well, it is written without its managedFields, which can be as
 * large as the rest; an apply needs them and fails instead. `bytes` is the JSON in any case. Source: apiserver
 * endpoints/handlers isTooLargeError. Errors: those of `write`.
 */
export async function writeFitting<T>(
  target: WriteTarget & { readonly storage: ResourceDefinition },
  object: KubeObject,
  write: (bytes: Buffer) => Promise<T>,
): Promise<{ readonly result: T; readonly bytes: Buffer }> {
  const bytes = await withConversions(() => bytesForStore(target.definition, object));
  const send = (value: Buffer): Promise<T> => write(value).catch((error: unknown) => explainSize(error, value));
  try {
    const result = await send(bytes).catch((error: unknown) => {
      const compact = isTooLarge(error) ? compactBytes(target.storage, bytes) : undefined;
      if (compact === undefined) throw error;
      return send(compact);
    });
    return { result, bytes };
  } catch (error) {
    if (!isTooLarge(error) || target.options.isApplied === true || object.metadata?.managedFields === undefined)
      throw error;
    delete object.metadata.managedFields;
    return writeFitting(target, object, write);
  }
}

const isTooLarge = (error: unknown): boolean => error instanceof ApiError && error.code === 413;

const ETCD_CLIENT_BYTES = 2 * 1024 * 1024;

/** Above this size, kube-apiserver reports the error of its etcd client, and programs recognize it by its text. */
function explainSize(error: unknown, { length }: Buffer): never {
  if (!isTooLarge(error) || length <= ETCD_CLIENT_BYTES) throw error;
  const cause = `rpc error: code = ResourceExhausted desc = trying to send message larger than max (${length} vs. ${ETCD_CLIENT_BYTES})`;
  throw new ApiError(413, 'RequestEntityTooLarge', `Request entity too large: ${cause}`);
}
