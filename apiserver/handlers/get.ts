import type { CachedObject } from '../cache/types.ts';
import { wholeObject } from '../cache/whole-objects.ts';
import { badRequest, notFound } from '../errors.ts';
import { groupResource } from '../registry/object-meta.ts';
import type { View } from '../registry/subresource.ts';
import { documentReply } from './encode.ts';
import { formFor } from './forms.ts';
import { HANDLER_LIMITS } from './limits.ts';
import { cacheFor, freshen, isCacheUnready } from './list.ts';
import { objectReply } from './object-reply.ts';
import { flag, revision, text } from './query.ts';
import type { Reply } from './reply.ts';
import { layoutOf, outputOf, placeOf, type ResourceCall } from './resource-call.ts';
import { select } from './selection.ts';
import { staleObjects } from './stale.ts';
import { includeObjectOf } from './table.ts';
import { viewOf } from './view.ts';

/** Serves GET on one object. Without a resourceVersion it is linearizable; with one it comes from the cache. */
export async function get(call: ResourceCall): Promise<Reply> {
  if (flag(call.context.query, 'export') === true)
    throw badRequest('the export parameter, deprecated since v1.14, is no longer supported');
  if (call.subresource?.type === 'view') return getView(call, call.subresource.view);
  const output = outputOf(call, { forms: ['Table', 'PartialObjectMetadata'] });
  const includeObject = includeObjectOf(call.context.query);
  const form = formFor(call.definition, output, includeObject, call.deps);
  const job = call.deps.clock.job?.();
  const object = await read(call);
  // Decoding a large object and laying it out can each take long.
  if (job?.isRunning === false || object.sizeBytes > HANDLER_LIMITS.chunkBytes) await job?.nextSlice();
  return documentReply(200, form.object(object), layoutOf(call, output));
}

/** A subresource of another kind is derived from the decoded object. */
async function getView(call: ResourceCall, view: View): Promise<Reply> {
  const output = outputOf(call, { forms: ['Table', 'PartialObjectMetadata'] });
  const { namespace, name } = placeOf(call);
  const { definition, read } = viewOf(call);
  const parent = await call.deps.registry.get(call.definition, namespace, name);
  view.checkReadable?.(parent);
  return objectReply({ ...call, definition }, 200, read(parent), output);
}

async function read(call: ResourceCall): Promise<CachedObject> {
  const { definition, context, deps } = call;
  const { namespace, name } = placeOf(call);
  const wanted = revision(text(context.query, 'resourceVersion'));
  if (wanted === undefined) return deps.registry.reads.getBytes(definition, namespace, name, context.signal);
  const cache = await cacheFor(call, 'keys');
  try {
    await freshen(cache, wanted, deps.clock);
  } catch (error) {
    if (!isCacheUnready(error)) throw error;
    return deps.registry.reads.getBytes(definition, namespace, name, context.signal);
  }
  if (cache.detail === 'events') return deps.registry.reads.getBytes(definition, namespace, name, context.signal);
  cache.checkReadable(namespace, name);
  const stale =
    call.staleRevision === undefined
      ? undefined
      : await staleObjects(call, select(definition, namespace, { labelSelector: '', fieldSelector: '' }));
  const object = stale === undefined ? cache.get(namespace, name) : stale.find((one) => one.name === name);
  if (object === undefined) throw notFound(groupResource(definition), name);
  return wholeObject(object);
}
