import type { ApiError } from '../../errors.ts';
import { copyJson } from '../../scheme/defaults.ts';
import { isObject, type Json, type JsonObject, type KubeObject } from '../../scheme/json.ts';
import { validateAnnotations, validateLabels } from '../../scheme/metadata.ts';

/**
 * Restores a converted object's original metadata; a webhook can change labels and annotations only. Errors: the error
 * that `invalid` creates. Source: apiextensions webhook_converter.go restoreObjectMeta.
 */
export function restoreMetadata(
  original: KubeObject,
  converted: KubeObject,
  invalid: (why: string) => ApiError,
): KubeObject {
  const answered = converted.metadata;
  if (answered === undefined) throw invalid('missing metadata in converted object');
  if (!isObject(answered)) throw invalid(`invalid metadata of type ${goType(answered)} in converted object`);
  const metadata: JsonObject = copyJson(original.metadata ?? {});
  for (const field of ['labels', 'annotations'] as const) {
    const texts = answered[field] ?? null;
    if (texts === null) {
      delete metadata[field];
      continue;
    }
    if (!isObject(texts)) throw invalid(`invalid metadata.${field} of type ${goType(texts)} in converted object`);
    for (const [key, value] of Object.entries(texts))
      if (typeof value !== 'string')
        throw invalid(`metadata.${field}[${key}] must be a string, but is ${goType(value)} in converted object`);
    const errors =
      field === 'labels' ? validateLabels(texts as Texts, 'metadata.labels') : annotationErrors(texts as Texts);
    if (errors.length > 0) {
      const found = errors.map((error) => `${error.field}: ${error.message}`);
      throw invalid(found.length === 1 ? String(found[0]) : `[${found.join(', ')}]`);
    }
    metadata[field] = texts;
  }
  return { ...converted, metadata };
}

type Texts = Readonly<Record<string, string>>;

const annotationErrors = (texts: Texts) => validateAnnotations(texts, 'metadata.annotation');

/** Returns the type name that kube-apiserver's messages use. */
function goType(value: Json | undefined): string {
  switch (typeof value) {
    case 'string':
      return 'string';
    case 'boolean':
      return 'bool';
    case 'bigint':
      return 'int64';
    case 'number':
      return Number.isInteger(value) ? 'int64' : 'float64';
    case 'object':
      if (value === null) return '<nil>';
      return Array.isArray(value) ? '[]interface {}' : 'map[string]interface {}';
    default:
      return '<nil>';
  }
}
