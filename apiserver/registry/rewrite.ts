import { type ApiError, fieldForbidden, invalid } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { ResourceDefinition } from './definition.ts';
import type { StoredObject } from './stored-object.ts';

/** The write that adds this annotation may discard stored fields that the server does not know. */
export const DROP_UNKNOWN_FIELDS = 'storage.keelson/drop-unknown-fields';

/**
 * Returns the 422 that rejects writing `next` over a stored object with fields that this server does not know, or
 * undefined if the write may proceed.
 */
export function lossOnRewrite(
  definition: ResourceDefinition,
  next: KubeObject,
  stored: StoredObject,
): ApiError | undefined {
  if (stored.unknown.length === 0 || (hasConsent(next) && !hasConsent(stored.object))) return undefined;
  const why =
    'the stored object has this field, which this server does not know and would lose; write it through the server ' +
    `that stored it, or add the annotation ${DROP_UNKNOWN_FIELDS} to discard the field`;
  const causes = stored.unknown.map((field) => fieldForbidden(field, why));
  return invalid(definition, stored.object.metadata?.name ?? '', causes);
}

const hasConsent = ({ metadata }: KubeObject): boolean => metadata?.annotations?.[DROP_UNKNOWN_FIELDS] !== undefined;
