import { fieldAttribute, NAME, NAMESPACE, textAttribute } from '../cache/attributes.ts';
import type { Attribute, CachedObject } from '../cache/types.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import type { ResourceDefinition } from './definition.ts';
import { isCachedVersion, objectInVersion } from './stored-form.ts';

/** Returns the attribute of a selectable field. */
export function attributeOf(definition: ResourceDefinition, field: string): Attribute {
  if (field === NAME.id) return NAME;
  if (field === NAMESPACE.id) return NAMESPACE;
  if (definition.textFields?.includes(field) && isCachedVersion(definition)) return textAttribute(field);
  const read = (object: CachedObject): string =>
    definition.fieldSelectors[field]?.(objectInVersion(definition, object)) ?? '';
  return fieldAttribute(`${apiVersionOf(definition)} ${field}`, read);
}
