import { decodeTyped, TypeMismatch } from '../../scheme/decode-typed.ts';
import { parseJson, TextError } from '../../scheme/json-text.ts';
import type { Schema } from '../../scheme/schema.ts';
import type { Shape } from '../../scheme/shapes.ts';

/**
 * Decodes an annotation that holds a JSON list of `item`s. Unknown fields are ignored, and an empty string is an empty
 * list.
 */
export function listInAnnotation<T>(
  text: string | undefined,
  item: Shape<T>,
): readonly T[] | { readonly problem: string } {
  if (!text) return [];
  const list: Schema = { type: 'array', items: item };
  try {
    return decodeTyped(parseJson(text).value ?? [], list, []) as T[];
  } catch (error) {
    if (error instanceof TextError || error instanceof TypeMismatch) return { problem: error.message };
    throw error;
  }
}
