import { Reader, WireError } from '../../proto/reader.ts';
import { Writer } from '../../proto/writer.ts';
import type { KubeObject } from './json.ts';
import { type DecodeOptions, decodeMessage } from './protobuf-decode.ts';
import { encodeMessage } from './protobuf-encode.ts';
import { ProtobufError } from './protobuf-error.ts';
import type { Schema } from './schema.ts';

/** The first bytes of Kubernetes' protobuf bodies: `k8s` and a zero byte, followed by runtime.Unknown. */
const MAGIC = [0x6b, 0x38, 0x73, 0x00] as const;

export interface Enveloped {
  readonly object: KubeObject;
  readonly apiVersion: string;
  readonly kind: string;
}

export const isEnvelope = (bytes: Uint8Array): boolean => MAGIC.every((byte, i) => bytes[i] === byte);

const NONE: ReadonlySet<number> = new Set();
const field = (number: number): number => (number << 3) | 2;

/**
 * Decodes the content of an envelope by the shape that `schemaFor` returns, without adding apiVersion and kind to the
 * object. Errors: ProtobufError, TooManyValues.
 */
export function decodeEnvelope(
  bytes: Uint8Array,
  schemaFor: (apiVersion: string, kind: string) => Schema,
  options?: DecodeOptions,
): Enveloped {
  if (!isEnvelope(bytes)) throw new ProtobufError('provided data does not appear to be a protobuf message');
  const { apiVersion, kind, raw, contentEncoding } = openUnknown(bytes.subarray(MAGIC.length));
  if (contentEncoding !== '') throw new ProtobufError(`content encoding ${contentEncoding} is not supported`);
  return { object: decodeMessage(raw, schemaFor(apiVersion, kind), options), apiVersion, kind };
}

/** An object in Kubernetes' protobuf form, in its envelope. */
export function encodeEnvelope(object: KubeObject, schema: Schema): Uint8Array {
  const writer = new Writer(1024);
  encodeMessage(object, schema, writer);
  return Buffer.concat(envelopeAround(object, [writer.take()]));
}

/** The type of an envelope's content. */
export type TypeMeta = Pick<KubeObject, 'apiVersion' | 'kind'>;

const OPENING = Uint8Array.from(MAGIC);
/** The bytes after the message: an empty contentEncoding and an empty contentType. */
export const ENVELOPE_TAIL = Buffer.of(field(3), 0, field(4), 0);

/** Returns the pieces of an envelope around the pieces of an encoded message, which are not copied. */
export function envelopeAround(type: TypeMeta, message: readonly Uint8Array[]): readonly Uint8Array[] {
  const sizeBytes = message.reduce((sum, { length }) => sum + length, 0);
  return [...envelopeHead(type, sizeBytes), ...message, ENVELOPE_TAIL];
}

/** Returns the pieces before a message of `sizeBytes`. */
export function envelopeHead({ apiVersion = '', kind = '' }: TypeMeta, sizeBytes: number): readonly Uint8Array[] {
  const writer = new Writer(128);
  const typeMeta = writer.open(field(1));
  writer.text(field(1), apiVersion);
  writer.text(field(2), kind);
  writer.close(typeMeta);
  // The tag and the length of `raw` are two varints, like the tag and the value of a number.
  writer.uint64(field(2), sizeBytes);
  return [OPENING, writer.take()];
}

/** runtime.Unknown: typeMeta = 1 {apiVersion = 1, kind = 2}, raw = 2, contentEncoding = 3, contentType = 4. */
function openUnknown(bytes: Uint8Array): {
  readonly apiVersion: string;
  readonly kind: string;
  readonly raw: Uint8Array;
  readonly contentEncoding: string;
} {
  let apiVersion = '';
  let kind = '';
  let raw: Uint8Array = new Uint8Array(0);
  let contentEncoding = '';
  try {
    const reader = new Reader(bytes);
    for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
      if (tag === field(1)) {
        const outer = reader.enter();
        for (let inner = reader.tag(); inner !== 0; inner = reader.tag()) {
          if (inner === field(1)) apiVersion = reader.text();
          else if (inner === field(2)) kind = reader.text();
          else reader.skip(inner, 'TypeMeta', NONE);
        }
        reader.leave(outer);
      } else if (tag === field(2)) raw = reader.bytes();
      else if (tag === field(3)) contentEncoding = reader.text();
      else reader.skip(tag, 'Unknown', NONE);
    }
  } catch (error) {
    if (error instanceof WireError) throw new ProtobufError(error.message);
    throw error;
  }
  return { apiVersion, kind, raw, contentEncoding };
}
