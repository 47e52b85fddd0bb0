import { badRequest } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { nameOf, takeNamespace } from '../registry/object-meta.ts';
import type { KubeObject } from '../scheme/json.ts';

/**
 * Checks that an object has the name and namespace of its URL, and fills in a missing namespace. Errors: ApiError 400.
 * Source: apiserver endpoints/handlers checkName.
 */
export function checkPlace(
  definition: ResourceDefinition,
  object: KubeObject,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): void {
  takeNamespace(definition, object, namespace);
  const own = nameOf(object);
  if (own === '')
    throw badRequest(`the name of the object (${name} based on URL) was undeterminable: name must be provided`);
  if (own !== name) throw badRequest(`the name of the object (${own}) does not match the name on the URL (${name})`);
}
