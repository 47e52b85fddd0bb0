import { decodeBody, type WantedKind } from '../../../../apiserver/scheme/decode.ts';
import { encodeEnvelope, envelopeAround } from '../../../../apiserver/scheme/envelope.ts';
import { writeJson } from '../../../../apiserver/scheme/exact-json.ts';
import { transcode } from '../../../../apiserver/scheme/protobuf-transcode.ts';
import { finish } from '../../../../apiserver/scheme/steps.ts';

/** Decodes a body as a request does, and encodes it in each way that a response can. */
export function recode(body: Buffer, encoding: 'json' | 'protobuf', kind: WantedKind) {
  const { object, faults } = finish(decodeBody(body, encoding, kind));
  const json = Buffer.from(writeJson(object));
  return {
    faults,
    json,
    encoded: Buffer.from(encodeEnvelope(object, kind.schema)),
    transcoded: Buffer.concat(envelopeAround(object, [transcode(json, kind.schema)])),
  };
}

/** Returns the places where two JSON texts differ, other than in the order of their keys and in escapes. */
export const differences = (expected: Buffer, actual: Buffer): readonly string[] =>
  expected.equals(actual) ? [] : compare(parse(expected), parse(actual), '');

/** Keeps the digits of numbers, without relying on the parser under test. */
const parse = (json: Buffer): unknown =>
  JSON.parse(
    json.toString().replace(/"(?:[^"\\]|\\.)*"|(-?\d[\d.e+-]*)/g, (text, number) => (number ? `"#${number}"` : text)),
  );

function compare(expected: unknown, actual: unknown, path: string): readonly string[] {
  if (expected === actual) return [];
  if (!(expected instanceof Object && actual instanceof Object) || Array.isArray(expected) !== Array.isArray(actual))
    return [`${path}: ${JSON.stringify(actual)} instead of ${JSON.stringify(expected)}`];
  const left = new Map(Object.entries(expected));
  const right = new Map(Object.entries(actual));
  return [...new Set([...left.keys(), ...right.keys()])].flatMap((key) =>
    compare(left.get(key), right.get(key), `${path}.${key}`),
  );
}
