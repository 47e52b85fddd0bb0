import { readJson, writeJson } from '../scheme/exact-json.ts';
import type { Json } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { yaml } from '../scheme/yaml-library.ts';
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

/** Returns JSON with indentation, to stand at `depth` in a document. Very deeply nested JSON stays compact. */
export function indented(json: string, depth: number): string {
  const value = readJson(json);
  if (indentationOf(value, depth) > MAX_ITEM_GROWTH * json.length) return json;
  return writeJson(value, 2).replaceAll('\n', `\n${'  '.repeat(depth)}`);
}

/** Converts a JSON document to YAML. */
export const yamlOf = (json: string): string => yaml().stringify(readJson(json), YAML_OPTIONS);

/** Returns the lines of an item of a top-level field in YAML. Very deeply nested JSON stays compact. */
export function yamlItem(json: string): string {
  const value = readJson(json);
  if (indentationOf(value, 2) > MAX_ITEM_GROWTH * json.length) return `  - ${json}\n`;
  return yaml()
    .stringify({ items: [value] }, YAML_OPTIONS)
    .slice('items:\n'.length);
}

const MAX_ITEM_GROWTH = 16;

/** Indentation can make a deeply nested document hundreds of times as large; such a document stays compact. */
const SPARE_INDENTATION = 16 * 1024 * 1024;

function indentationOf(value: Json | undefined, depth: number): number {
  let spaces = 2 * depth;
  if (typeof value === 'object' && value !== null)
    for (const inner of Object.values(value)) spaces += indentationOf(inner, depth + 1);
  return spaces;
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
