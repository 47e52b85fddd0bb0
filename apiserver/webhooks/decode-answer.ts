import { decodeTyped, TypeMismatch } from '../scheme/decode-typed.ts';
import { writeJson } from '../scheme/exact-json.ts';
import { isObject, type Json, type JsonObject, textAt } from '../scheme/json.ts';
import { parseJson, TextError } from '../scheme/json-text.ts';
import type { Shape } from '../scheme/shapes.ts';
import { parseYaml } from '../scheme/yaml-text.ts';
import { OUTBOUND_LIMITS } from './limits.ts';

/** Thrown for a webhook response that kube-apiserver could not decode either. */
export class UndecodableAnswer extends Error {
  override readonly name = 'UndecodableAnswer';
}

/**
 * Parses the response to a review, which is JSON or YAML regardless of its content type. It may leave out `apiVersion`
 * and `kind`, but must not differ from the review in them. Errors: UndecodableAnswer.
 */
export function parseAnswer(text: string, review: JsonObject): JsonObject {
  const answer = parse(text);
  if (!isObject(answer)) throw new UndecodableAnswer(`${UNKNOWN_KIND}: the answer is not JSON`);
  for (const field of ['kind', 'apiVersion']) {
    const found = answer[field] ?? '';
    if (found !== '' && found !== review[field])
      throw new UndecodableAnswer(
        `the webhook answered with ${field} ${writeJson(found).slice(0, OUTBOUND_LIMITS.shownCharacters)}, not "${textAt(review, field)}"`,
      );
  }
  return answer;
}

const UNKNOWN_KIND = "couldn't get version/kind; json parse error";

function parse(text: string): Json {
  try {
    return text.trimStart().startsWith('{') && !text.startsWith('\uFEFF')
      ? parseJson(text).value
      : parseYaml(text).value;
  } catch (error) {
    if (!(error instanceof TextError || error instanceof RangeError)) throw error;
    throw new UndecodableAnswer(`${UNKNOWN_KIND}: the answer is not JSON`);
  }
}

/**
 * Decodes a part of a response as Go does: names are case-sensitive, unknown fields are dropped, null is absent, and a
 * value of the wrong type is an error. Returns undefined for an absent part. Errors: UndecodableAnswer.
 */
export function decodePart<T>(part: Json | undefined, shape: Shape<T>): T | undefined {
  if (part === undefined || part === null) return undefined;
  try {
    return decodeTyped(part, shape, []) as T;
  } catch (error) {
    throw error instanceof TypeMismatch ? new UndecodableAnswer(error.message) : error;
  }
}
