import type { Clock } from '../../io/interfaces.ts';
import type { CachedObject } from '../cache/types.ts';
import { readJson, writeJson } from '../scheme/exact-json.ts';
import type { Json } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { yaml } from '../scheme/yaml-library.ts';
import type { Item, ListMeta, ObjectForm } from './forms.ts';
import { HANDLER_LIMITS } from './limits.ts';
import type { OutputForm } from './negotiation.ts';
import { documentInProtobuf, listInProtobuf, PROTOBUF } from './protobuf.ts';
import { bytesReply, type Reply } from './reply.ts';

/** The formatting of the response text. */
export interface Layout {
  readonly mediaType: OutputForm['mediaType'];
  readonly pretty: boolean;
  /** The shape of the object, or of the items of a list: for protobuf. */
  readonly schema: Schema;
}

/** Strings such as `yes` and `0644` are quoted, because Kubernetes' clients read YAML 1.1. */
const YAML_OPTIONS = { aliasDuplicateObjects: false, compat: 'yaml-1.1' } as const;
const NEWLINE = Buffer.from('\n');

/** Returns a response with one complete JSON document. */
export function documentReply(status: number, json: Buffer | string, layout: Layout): Reply {
  const body = typeof json === 'string' ? Buffer.from(json) : json;
  return { ...bytesReply(status, layout.mediaType, lay(body, layout)), document: body };
}

function lay(json: Buffer, { mediaType, pretty, schema }: Layout): Buffer {
  if (mediaType === PROTOBUF) return documentInProtobuf(json, schema);
  // JSON is valid YAML, so a document that is too long to convert is sent unchanged.
  const isYaml = mediaType === 'application/yaml' && json.length <= HANDLER_LIMITS.maxYamlBytes;
  if (isYaml || (pretty && json.length <= HANDLER_LIMITS.maxPrettyBytes)) {
    const value = readJson(json.toString('utf8'));
    if (indentationOf(value, 0) <= 8 * json.length + SPARE_INDENTATION)
      return Buffer.from(isYaml ? yaml().stringify(value, YAML_OPTIONS) : `${writeJson(value, 2)}\n`);
  }
  return json.at(-1) === 0x0a ? json : Buffer.concat([json, NEWLINE]);
}

/** Indentation can make a deeply nested document hundreds of times as large; such a document stays compact. */
const SPARE_INDENTATION = 16 * 1024 * 1024;

function indentationOf(value: Json | undefined, depth: number): number {
  let spaces = 2 * depth;
  if (typeof value === 'object' && value !== null)
    for (const inner of Object.values(value)) spaces += indentationOf(inner, depth + 1);
  return spaces;
}

/**
 * Returns a list response: head, comma-separated items, tail. Long lists are streamed in parts instead of being
 * concatenated.
 */
export async function listReply(
  form: ObjectForm,
  meta: ListMeta,
  objects: readonly CachedObject[],
  { clock, ...layout }: Layout & { readonly clock: Clock },
): Promise<Reply> {
  const isNull = form.nullWhenEmpty === true && objects.length === 0;
  const head = Buffer.from(isNull ? form.listHead(meta).replace(/\[$/, 'null') : form.listHead(meta));
  const tail = Buffer.from(isNull ? form.listTail.slice(1) : form.listTail);
  if (layout.mediaType === PROTOBUF) {
    const list = {
      head,
      tail,
      count: objects.length,
      itemAt: (index: number) => form.item(objects[index] as CachedObject),
    };
    const body = await listInProtobuf(form, meta, objects, { schema: layout.schema, clock });
    return { ...bytesReply(200, PROTOBUF, body), document: () => Buffer.concat([...listChunks(list)].flat()) };
  }
  // The encoded items are kept between counting and writing.
  const made = form.makesItems ? objects.map((object) => form.item(object)) : undefined;
  const itemAt = (index: number): Item => made?.[index] ?? form.item(objects[index] as CachedObject);
  let sizeBytes = head.length + tail.length + Math.max(0, objects.length - 1);
  for (let index = 0; index < objects.length; index++) sizeBytes += sizeOf(itemAt(index));
  const list = { head, tail, count: objects.length, itemAt };
  const plain =
    layout.mediaType === 'application/json' && !(layout.pretty && sizeBytes <= HANDLER_LIMITS.maxPrettyBytes);
  if (!plain || sizeBytes <= HANDLER_LIMITS.chunkBytes)
    return documentReply(200, Buffer.concat([...listChunks(list)].flat(), sizeBytes), layout);
  const headers = { 'content-type': 'application/json' };
  const document = () => Buffer.concat([...listChunks(list)].flat(), sizeBytes);
  return { type: 'chunks', status: 200, headers, chunks: listChunks(list), sizeBytes, document };
}

interface List {
  readonly head: Buffer;
  readonly tail: Buffer;
  readonly count: number;
  readonly itemAt: (index: number) => Item;
}

const sizeOf = ({ before, start, end, after }: Item): number => before.length + end - start + after.length;
const COMMA = Buffer.from(',');

/** Yields a list's bytes in chunks, as views of the objects, which are not copied before framing. */
function* listChunks({ head, tail, count, itemAt }: List): Generator<readonly Buffer[]> {
  let parts: Buffer[] = [head];
  let sizeBytes = head.length;
  for (let index = 0; index < count; index++) {
    const { before, bytes, start, end, after } = itemAt(index);
    if (index > 0) parts.push(COMMA);
    if (before.length > 0) parts.push(before);
    parts.push(bytes.subarray(start, end));
    if (after.length > 0) parts.push(after);
    sizeBytes += end - start;
    if (sizeBytes < HANDLER_LIMITS.chunkBytes) continue;
    yield parts;
    parts = [];
    sizeBytes = 0;
  }
  parts.push(tail);
  yield parts;
}

/** Gathers the parts of events into pieces of some size, without copying them. No event is split. */
export function* coalesce(events: Iterable<readonly Buffer[]>): Generator<readonly Buffer[]> {
  let piece: Buffer[] = [];
  let sizeBytes = 0;
  for (const parts of events) {
    for (const part of parts) {
      piece.push(part);
      sizeBytes += part.length;
    }
    if (sizeBytes < HANDLER_LIMITS.chunkBytes) continue;
    yield piece;
    piece = [];
    sizeBytes = 0;
  }
  if (piece.length > 0) yield piece;
}
