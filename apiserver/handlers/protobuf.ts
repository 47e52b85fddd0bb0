import type { Pacer } from '../../io/pacer.ts';
import { Writer } from '../../proto/writer.ts';
import type { CachedObject } from '../cache/types.ts';
import { encodeEnvelope, envelopeAround } from '../scheme/envelope.ts';
import { readJson } from '../scheme/exact-json.ts';
import type { JsonObject, KubeObject } from '../scheme/json.ts';
import { listMeta, objectMeta, status } from '../scheme/meta-v1.ts';
import { encodeMessage } from '../scheme/protobuf-encode.ts';
import { noteRawTexts, rawPathsOf } from '../scheme/raw-extension.ts';
import type { Schema } from '../scheme/schema.ts';
import { kind, list, message } from '../scheme/shapes.ts';
import { type ListMeta, type ObjectForm, textOfItem } from './forms.ts';
import type { EventForm } from './watch-events.ts';

/**
 * Responses in Kubernetes' protobuf format, for clients that do not accept JSON. They are converted from the stored
 * JSON.
 */

export const PROTOBUF = 'application/vnd.kubernetes.protobuf';

const META = { group: 'meta.k8s.io', version: 'v1' };
/** An object reduced to its metadata. */
export const partialObjectMetadata: Schema = kind(
  'io.k8s.apimachinery.pkg.apis.meta.v1.PartialObjectMetadata',
  { ...META, kind: 'PartialObjectMetadata' },
  'An object reduced to its metadata.',
  { metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.') },
);

/** The fields that all lists have in common; items are written as their own kind. */
const anyList: Schema = kind('', { ...META, kind: 'List' }, '', {
  metadata: message(1, listMeta, ''),
  items: list(2, partialObjectMetadata, ''),
});

/** Encodes one JSON document of the given shape, or a Status. */
export function documentInProtobuf(json: Buffer, schema: Schema): Buffer {
  const text = json.toString('utf8');
  const object = readJson(text) as KubeObject;
  noteRawTexts(object, text);
  return viewOf(encodeEnvelope(object, object.kind === 'Status' && object.apiVersion === 'v1' ? status : schema));
}

/**
 * Encodes a list of objects of the given shape, in slices. Its length precedes it, so all items are encoded first.
 * `madeBytes` is the size of those that no other list had encoded.
 */
export async function listInProtobuf(
  form: ObjectForm,
  meta: ListMeta,
  objects: readonly CachedObject[],
  { schema, pacer }: { readonly schema: Schema; readonly pacer: Pacer },
): Promise<{ readonly parts: readonly Buffer[]; readonly madeBytes: number }> {
  const head = readJson(`${form.listHead(meta)}${form.listTail}`) as KubeObject;
  const rawPaths = rawPathsOf({ apiVersion: head.apiVersion, kind: schema.groupVersionKinds?.[0]?.kind });
  const shared = sharedItemsOf(form);
  const writer = new Writer(1024);
  encodeMessage({ metadata: head.metadata ?? {} }, anyList, writer);
  const fields = [writer.finish()];
  let madeBytes = 0;
  const encodeItem = (object: CachedObject): Buffer => {
    const json = textOfItem(form.item(object));
    const decoded = readJson(json) as JsonObject;
    noteRawTexts(decoded, json, rawPaths);
    writer.reset();
    const item = writer.open(ITEMS);
    encodeMessage(decoded, schema, writer);
    writer.close(item);
    const bytes = viewOf(writer.finish());
    shared.set(object, bytes);
    madeBytes += bytes.length;
    return bytes;
  };
  await pacer.each(objects, (object) => fields.push(shared.get(object) ?? encodeItem(object)));
  const parts = envelopeAround(head, fields).map(viewOf);
  itemsInUse.set(parts, shared);
  return { parts, madeBytes };
}

/** The encoded items that concurrent lists of one form share, so that many lists occupy the memory of one. */
type SharedItems = WeakMap<CachedObject, Buffer>;
/** By the key of the form. Only built-in kinds and metadata have protobuf forms, so there are few keys. */
const sharedItems = new Map<string, WeakRef<SharedItems>>();
/** Keeps shared items alive for as long as the parts of a list are. */
const itemsInUse = new WeakMap<readonly Buffer[], SharedItems>();

function sharedItemsOf({ key }: ObjectForm): SharedItems {
  let items = sharedItems.get(key)?.deref();
  if (items === undefined) sharedItems.set(key, new WeakRef((items = new WeakMap())));
  return items;
}

const DELIMITED = 2;
const ITEMS = (2 << 3) | DELIMITED;

/**
 * Encodes objects as watch events: each is a length-prefixed WatchEvent with an enveloped object.
 * Source: meta/v1 WatchEvent.
 */
export function protobufEvents(form: ObjectForm, schema: Schema): EventForm {
  return {
    ...form,
    key: `protobuf ${form.key}`,
    object: (object) => documentInProtobuf(form.object(object), schema),
    bookmark: (resourceVersion, annotations) => documentInProtobuf(form.bookmark(resourceVersion, annotations), schema),
    status: (error) => viewOf(encodeEnvelope(error as KubeObject, status)),
    frame(type, object) {
      const writer = new Writer(object.length + 64);
      writer.text((1 << 3) | DELIMITED, type);
      const extension = writer.open((2 << 3) | DELIMITED);
      writer.bytes((1 << 3) | DELIMITED, object);
      writer.close(extension);
      const event = writer.take();
      const framed = Buffer.allocUnsafe(4 + event.length);
      framed.writeUInt32BE(event.length);
      framed.set(event, 4);
      return [framed];
    },
  };
}

const viewOf = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
