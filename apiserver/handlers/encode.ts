import { readJson } from '../scheme/exact-json.ts';
import type { Schema } from '../scheme/schema.ts';
import { writeYaml } from '../scheme/yaml-write.ts';
import { indentJson } from './indent.ts';
import { HANDLER_LIMITS } from './limits.ts';
import type { OutputForm } from './negotiation.ts';
import { documentInProtobuf, PROTOBUF } from './protobuf.ts';
import { bytesReply, type Reply } from './reply.ts';

/** The formatting of the response text. */
export interface Layout {
  readonly mediaType: OutputForm['mediaType'];
  readonly pretty: boolean;
  /** The shape of the object, or of the items of a list: for protobuf. */
  readonly schema: Schema;
}

const NEWLINE = Buffer.from('\n');

/** Returns a response with one complete JSON document. */
export function documentReply(status: number, json: Buffer | string, layout: Layout): Reply {
  const body = typeof json === 'string' ? Buffer.from(json) : json;
  return { ...bytesReply(status, layout.mediaType, lay(body, layout)), document: body };
}

function lay(json: Buffer, { mediaType, pretty, schema }: Layout): Buffer {
  if (mediaType === PROTOBUF) return documentInProtobuf(json, schema);
  // JSON is valid YAML, so a document that is too long to convert is sent unchanged.
  const maxBytes = 8 * json.length + SPARE_INDENTATION;
  if (mediaType === 'application/yaml' && json.length <= HANDLER_LIMITS.maxYamlBytes) {
    const text = writeYaml(readJson(json.toString('utf8')), maxBytes);
    if (text !== undefined) return Buffer.from(text);
  }
  const body = (pretty && json.length <= HANDLER_LIMITS.maxPrettyBytes && indentJson(json, 0, maxBytes)) || json;
  return body.at(-1) === 0x0a ? body : Buffer.concat([body, NEWLINE]);
}

/** Returns JSON with indentation, to stand at `depth` in a document. Very deeply nested JSON stays compact. */
export const indented = (json: string, depth: number): string =>
  indentJson(Buffer.from(json), depth, MAX_ITEM_GROWTH * json.length)?.toString('utf8') ?? json;

/** Converts a JSON document to YAML. */
export const yamlOf = (json: string): string => writeYaml(readJson(json)) ?? json;

/** Returns the lines of an item of a top-level field in YAML. Very deeply nested JSON stays compact. */
export const yamlItem = (json: string): string =>
  writeYaml({ items: [readJson(json)] }, MAX_ITEM_GROWTH * json.length)?.slice('items:\n'.length) ?? `  - ${json}\n`;

const MAX_ITEM_GROWTH = 16;

/** Indentation can make a deeply nested document hundreds of times as large; such a document stays compact. */
const SPARE_INDENTATION = 16 * 1024 * 1024;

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
