import { notFound } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { formFor } from './forms.ts';
import { parseListOptions, validateListOptions } from './list-options.ts';
import { listReply } from './list-reply.ts';
import { entryOf, objectReply } from './object-reply.ts';
import type { Reply } from './reply.ts';
import { layoutOf, outputOf, placeOf, type ResourceCall } from './resource-call.ts';
import { select } from './selection.ts';
import { includeObjectOf } from './table.ts';

/**
 * Serves GET for a kind whose objects are computed on request instead of stored (ComponentStatus, the metrics of
 * simulated Pods).
 */
export async function readComputed(
  call: ResourceCall,
  compute: NonNullable<ResourceDefinition['compute']>,
): Promise<Reply> {
  const { definition, context, deps } = call;
  const objects = await compute((await deps.components?.()) ?? []);
  const { namespace, name } = placeOf(call);
  if (context.info.verb === 'get') {
    const found = objects.find(({ metadata }) => metadata?.name === name && (metadata.namespace ?? '') === namespace);
    if (found === undefined) throw notFound({ group: definition.group, resource: definition.singular }, name);
    return objectReply(call, 200, found, outputOf(call, { forms: ['Table', 'PartialObjectMetadata'] }));
  }
  const output = outputOf(call, { forms: ['Table', 'PartialObjectMetadataList'] });
  const options = parseListOptions(context.query);
  validateListOptions(options);
  const selection = select(definition, namespace, options);
  const chosen = objects.map(entryOf).filter((object) => selection.matches(object));
  const form = formFor(definition, output, includeObjectOf(context.query), deps);
  return listReply(form, {}, chosen, { ...layoutOf(call, output), services: deps });
}
