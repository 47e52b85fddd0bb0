import { ApiError, badRequest, forbidden, requestTimedOut } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { REGISTRY_LIMITS } from '../registry/limits.ts';
import { groupResource, metaOf } from '../registry/object-meta.ts';
import type { DeleteOptions } from '../registry/registry.ts';
import { BASELINE_FEATURES, isAvailable } from '../scheme/features.ts';
import type { JsonObject, KubeObject } from '../scheme/json.ts';
import { documentReply } from './encode.ts';
import { formFor } from './forms.ts';
import { readPage } from './list.ts';
import { parseListOptions, validateListOptions } from './list-options.ts';
import { listReply } from './list-reply.ts';
import { objectReply } from './object-reply.ts';
import type { Reply } from './reply.ts';
import { selectionOf } from './requested-selection.ts';
import { layoutOf, outputOf, placeOf, type ResourceCall } from './resource-call.ts';
import { includeObjectOf } from './table.ts';
import { readDeleteOptions } from './write-options.ts';

/**
 * Serves DELETE on an object. Returns the object if finalizers or a grace period keep it. Otherwise returns a Status,
 * or the object for kinds that are defined that way.
 */
export async function deleteOne(call: ResourceCall): Promise<Reply> {
  const { definition, deps } = call;
  const output = outputOf(call, { forms: ['Table', 'PartialObjectMetadata'] });
  const options = await readDeleteOptions(call);
  call.onSent?.({ preconditions: { ...options.preconditions } });
  if (options.isUnsafe)
    return documentReply(200, JSON.stringify(await deleteUnsafely(call, options)), layoutOf(call, output));
  warnOfOrphans(call, options);
  const { namespace, name } = placeOf(call);
  const { object: last, gone, removedAt } = await deps.registry.delete(definition, namespace, name, options);
  const resourceVersion = removedAt ?? metaOf(last).resourceVersion ?? '';
  const version = isAvailable(deps.features ?? BASELINE_FEATURES, { since: '1.38' }) ? { resourceVersion } : undefined;
  const object = version === undefined ? last : { ...last, metadata: { ...last.metadata, ...version } };
  if (gone && definition.strategy.returnsDeleted !== true)
    return documentReply(200, JSON.stringify(deletedStatus(definition, object, version)), layoutOf(call, output));
  // 202 only for clients that explicitly do not wait for dependents. Source: apiserver handlers/delete.go.
  return objectReply(call, !gone && options.orphanDependents === false ? 202 : 200, object, output);
}

const UNSAFE_VERB = 'unsafe-delete-ignore-read-errors';

/** Removes an unreadable object, which needs a verb of its own besides `delete`. Returns a Status. */
async function deleteUnsafely(call: ResourceCall, options: DeleteOptions): Promise<JsonObject> {
  const { definition, deps, context } = call;
  const { namespace, name } = placeOf(call);
  context.audit?.annotate('apiserver.k8s.io/unsafe-delete-ignore-read-error', '');
  const { decision, reason } = await call.decide(UNSAFE_VERB);
  if (decision !== 'allow')
    throw forbidden(groupResource(definition), name, `not permitted to do "${UNSAFE_VERB}", reason: ${reason}`);
  await deps.registry.deleteUnreadable(definition, namespace, name, options);
  return {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Success',
    details: { name, kind: definition.kind },
    code: 200,
  };
}

function warnOfOrphans({ definition, context }: ResourceCall, options: DeleteOptions): void {
  const { deletionWarning } = definition.strategy;
  const hasPolicy = options.propagationPolicy !== undefined || options.orphanDependents !== undefined;
  if (deletionWarning !== undefined && !hasPolicy) context.warn(deletionWarning);
}

function deletedStatus(definition: ResourceDefinition, object: KubeObject, metadata: JsonObject = {}): JsonObject {
  const { group, plural } = definition;
  const { name = '', uid = '' } = metaOf(object);
  return {
    kind: 'Status',
    apiVersion: 'v1',
    metadata,
    status: 'Success',
    details: { name, ...(group === '' ? {} : { group }), kind: plural, uid },
  };
}

/**
 * Serves DELETE on a collection: deletes every object that the list options select, and returns their previous states
 * as a list. An object that can never be deleted is skipped with a warning.
 */
export async function deleteCollection(call: ResourceCall): Promise<Reply> {
  const { definition, deps, context } = call;
  const output = outputOf(call, { forms: ['Table', 'PartialObjectMetadata', 'PartialObjectMetadataList'] });
  const includeObject = includeObjectOf(context.query);
  const options = parseListOptions(context.query);
  validateListOptions(options);
  const selection = selectionOf(call, options);
  const deletion = await readDeleteOptions(call);
  warnOfOrphans(call, deletion);
  if (deletion.preconditions?.uid !== undefined)
    throw badRequest('preconditions cannot name one object of a collection');
  const { objects, meta } = await readPage(call, options, selection);
  const waiting = objects.values();
  const kept = new Set<object>();
  const worker = async (): Promise<void> => {
    for (const next of waiting) {
      if (context.signal.aborted) throw requestTimedOut();
      await deps.registry.delete(definition, next.namespace, next.name, deletion).catch((error: unknown) => {
        if (error instanceof ApiError && error.reason === 'NotFound') return;
        if (!(error instanceof ApiError) || error.tag !== 'permanent-object') throw error;
        kept.add(next);
        context.warn(error.message);
      });
    }
  };
  await Promise.all(Array.from({ length: REGISTRY_LIMITS.deleteCollectionWorkers }, worker));
  const deleted = objects.filter((object) => !kept.has(object));
  return listReply(formFor(definition, output, includeObject, deps), meta, deleted, {
    ...layoutOf(call, output),
    services: deps,
    ownsObjects: true,
  });
}
