import { Pacer } from '../../io/pacer.ts';
import { ApiError } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { SCHEME_LIMITS } from '../scheme/limits.ts';
import { paced, type Steps } from '../scheme/steps.ts';
import { countValues, TooManyValues } from '../scheme/value-count.ts';
import { placeOf, type ResourceCall } from './resource-call.ts';

/**
 * Reads the body and decodes it in slices. The body of an update may add the stored managed fields to the limit, or have
 * as many values as the stored object, so that a client can always send back what it has read.
 * Errors: ApiError 413, and those of `decode`.
 */
export async function readBody<T>(
  call: ResourceCall,
  decode: (body: Buffer, maxValues: number) => Steps<T>,
  sent = call.body(),
): Promise<T> {
  const body = await sent;
  const { deps, context } = call;
  const pacer = new Pacer(deps.clock);
  try {
    return await paced(decode(body, SCHEME_LIMITS.maxValues), pacer, context.signal);
  } catch (error) {
    if (!(error instanceof TooManyValues) || (call.method !== 'PUT' && call.method !== 'PATCH')) throw error;
    const stored = await storedObject(call);
    // Every entry of managedFields has this type, in every format.
    const managers = body.includes('FieldsV1') ? stored?.metadata?.managedFields : undefined;
    const maxValues = Math.max(
      SCHEME_LIMITS.maxValues + countValues(managers),
      countValues(stored) + SCHEME_LIMITS.spareValues,
    );
    if (maxValues <= SCHEME_LIMITS.maxValues) throw error;
    await pacer.pause();
    return paced(decode(body, maxValues), pacer, context.signal);
  }
}

/** Returns the object that a request updates, if it exists. */
export async function storedObject(call: ResourceCall): Promise<KubeObject | undefined> {
  const { namespace, name } = placeOf(call);
  try {
    return await call.deps.registry.get(call.definition, namespace, name);
  } catch (error) {
    if (error instanceof ApiError && error.code === 404) return undefined;
    throw error;
  }
}
