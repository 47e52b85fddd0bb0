import { varintSize, Writer } from '../../proto/writer.ts';
import type { CachedObject } from '../cache/types.ts';
import { encodeEnvelope, envelopeAround, envelopeHead, type TypeMeta } from '../scheme/envelope.ts';
import type { KubeObject } from '../scheme/json.ts';
import { textAt } from '../scheme/json-bytes.ts';
import { listMeta, objectMeta, status } from '../scheme/meta-v1.ts';
import { seriesTranscoder, transcode } from '../scheme/protobuf-transcode.ts';
import type { Schema } from '../scheme/schema.ts';
import { kind, message } from '../scheme/shapes.ts';
import type { FormCache } from './form-cache.ts';
import type { ListMeta, ObjectForm } from './forms.ts';
import type { EventForm, Framing } from './watch-events.ts';

/** Responses in Kubernetes' protobuf format. They are transcoded from the stored JSON. */

export const PROTOBUF = 'application/vnd.kubernetes.protobuf';

const META = { group: 'meta.k8s.io', version: 'v1' };
/** An object reduced to its metadata. */
export const partialObjectMetadata: Schema = kind(
  'io.k8s.apimachinery.pkg.apis.meta.v1.PartialObjectMetadata',
  { ...META, kind: 'PartialObjectMetadata' },
  'An object reduced to its metadata.',
  { metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.') },
);

/** The tags of the length-delimited fields 1 and 2. In a list, they are its metadata and its items. */
const FIRST = (1 << 3) | 2;
const SECOND = (2 << 3) | 2;

/** Encodes one JSON document of the given shape, or a Status. */
export function documentInProtobuf(json: Buffer, schema: Schema): Buffer {
  const type = typeOf(json);
  const isStatus = type.kind === 'Status' && type.apiVersion === 'v1';
  return Buffer.concat(envelopeAround(type, [transcode(json, isStatus ? status : schema)]));
}

const typeOf = (json: Buffer): TypeMeta => ({ apiVersion: textAt(json, ['apiVersion']), kind: textAt(json, ['kind']) });

/** Returns the bytes of a list before its items, which have `itemsBytes` in total. ENVELOPE_TAIL follows them. */
export function protobufListHead(form: ObjectForm, meta: ListMeta, itemsBytes: number): Buffer {
  const type = typeOf(Buffer.from(form.listHead(meta)));
  const metadata = transcode(Buffer.from(JSON.stringify(meta)), listMeta, FIRST);
  return Buffer.concat([...envelopeHead(type, metadata.length + itemsBytes), metadata]);
}

/** Returns a function that encodes an object as an item of a list: a tag, a length and the message. It reuses its buffer. */
export function protobufEncoder(form: ObjectForm, schema: Schema): (object: CachedObject) => Uint8Array {
  const transcodeItem = seriesTranscoder(schema, SECOND);
  return (object) => transcodeItem(form.object(object));
}

/** Like `protobufEncoder`, for items that are cached. */
export function protobufItems(form: ObjectForm, schema: Schema, cache: FormCache): (object: CachedObject) => Buffer {
  const encode = protobufEncoder(form, schema);
  return (object) => cache.bytes(form.key, object, encode);
}

/** Encodes objects as watch events. The initial state shares the cached items of lists. */
export function protobufEvents(form: ObjectForm, schema: Schema, cache: FormCache): EventForm {
  const itemOf = protobufItems(form, schema, cache);
  let type: TypeMeta | undefined;
  return {
    ...PROTOBUF_FRAMING,
    key: `protobuf ${form.key}`,
    object: (object) => documentInProtobuf(form.object(object), schema),
    initialObject: (object) =>
      Buffer.concat(envelopeAround((type ??= typeOf(form.object(object))), [messageOf(itemOf(object))])),
    bookmark: (resourceVersion, annotations) => documentInProtobuf(form.bookmark(resourceVersion, annotations), schema),
  };
}

/** Returns an item without its tag and length. */
function messageOf(item: Buffer): Buffer {
  let lastOfLength = 1;
  while ((item[lastOfLength] as number) >= 0x80) lastOfLength++;
  return item.subarray(lastOfLength + 1);
}

/** Each event is a length-prefixed WatchEvent with an enveloped object. Source: meta/v1 WatchEvent. */
export const PROTOBUF_FRAMING: Framing = {
  status: (error) => Buffer.from(encodeEnvelope(error as KubeObject, status)),
  frame(type, object) {
    const writer = new Writer(64);
    writer.text(FIRST, type);
    // The tags and lengths of the RawExtension and of its only field, whose bytes follow.
    writer.uint32(SECOND, 1 + varintSize(object.length) + object.length);
    writer.uint32(FIRST, object.length);
    const head = Buffer.allocUnsafe(4 + writer.sizeBytes);
    head.writeUInt32BE(writer.sizeBytes + object.length);
    head.set(writer.take(), 4);
    return [head, object];
  },
};
