import { createHash } from 'node:crypto';
import { writeJson } from '../scheme/exact-json.ts';
import { isObject, type Json, type JsonObject } from '../scheme/json.ts';
import { once, type Steps } from '../scheme/steps.ts';

/** The encodings of a document, each produced on first use. A document grows with all CRDs, so that takes steps. */
export interface EncodedDocument {
  readonly json: () => Steps<{ readonly body: Buffer; readonly etag: string }>;
  readonly protobuf: () => Steps<Buffer>;
}

/** `build` is called for each encoding, so that only bytes are kept. */
export function encodedDocument(
  build: () => Steps<JsonObject>,
  toProtobuf: (document: JsonObject) => Buffer,
): EncodedDocument {
  return {
    json: once(function* () {
      const pieces: Buffer[] = [];
      const hash = createHash('sha512');
      for (const text of jsonPieces(yield* build())) {
        pieces.push(Buffer.from(text));
        hash.update(text);
        yield;
      }
      return { body: Buffer.concat(pieces), etag: `"${hash.digest('hex').toUpperCase()}"` };
    }),
    protobuf: once(function* () {
      const pieces: Buffer[] = [];
      // A reader of protobuf merges concatenated messages.
      for (const part of partsOf(yield* build())) {
        pieces.push(toProtobuf(part));
        yield;
      }
      return Buffer.concat(pieces);
    }),
  };
}

/** The fields that lead to the paths and schemas. */
const LARGE_FIELDS = ['paths', 'definitions', 'components', 'schemas'];

const isLarge = (name: string, value: Json): value is JsonObject => LARGE_FIELDS.includes(name) && isObject(value);

function* jsonPieces(object: JsonObject): Generator<string> {
  let separator = '{';
  for (const [name, value] of Object.entries(object)) {
    if (value === undefined) continue;
    const key = `${separator}${JSON.stringify(name)}:`;
    separator = ',';
    if (isLarge(name, value)) {
      yield key;
      yield* jsonPieces(value);
    } else yield key + writeJson(value);
  }
  yield separator === '{' ? '{}' : '}';
}

/** Yields documents with one path, schema or other field each. */
function* partsOf(object: JsonObject): Generator<JsonObject> {
  for (const [name, value] of Object.entries(object)) {
    if (value === undefined) continue;
    if (isLarge(name, value)) for (const part of partsOf(value)) yield { [name]: part };
    else yield { [name]: value };
  }
}
