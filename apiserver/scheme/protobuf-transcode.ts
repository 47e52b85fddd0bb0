import { WIRE_LIMITS } from '../../proto/limits.ts';
import { Writer } from '../../proto/writer.ts';
import { readJson } from './exact-json.ts';
import type { Json, JsonObject } from './json.ts';
import { skipValue, startsWithAt } from './json-bytes.ts';
import { encodeMessage, writeValue } from './protobuf-encode.ts';
import { type PlannedField, planOf } from './protobuf-plan.ts';
import { noteRawTexts } from './raw-extension.ts';
import { type ProtoField, type Schema, shapeOf } from './schema.ts';

let writer = new Writer(WIRE_LIMITS.scratchBytes);

/**
 * Converts the JSON of an object to its protobuf message without building the object. The result decodes to the same
 * value as that of `encodeMessage`, but its fields are in the order of the JSON, and absent ones are omitted. It is valid
 * until the next call. With a `tag`, it is written as that field of an outer message. Errors: SyntaxError.
 */
export function transcode(json: Buffer, schema: Schema, tag?: number): Uint8Array {
  if (writer.capacityBytes > WIRE_LIMITS.maxKeptScratchBytes) writer = new Writer(WIRE_LIMITS.scratchBytes);
  try {
    return written(tag, () => copyFields(json, 0, tableOf(schema)));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  // A value that was edited in the store may have spaces between its tokens, or escapes in its names.
  return written(tag, () => encodeMessage(parseObject(json.toString('utf8'), schema), schema, writer));
}

function parseObject(text: string, schema: Schema): JsonObject {
  try {
    const object = readJson(text) as JsonObject;
    noteRawTexts(object, text, schema);
    return object;
  } catch {
    // The parser's message quotes the text, which may be a secret.
    throw new SyntaxError('a stored object is not valid JSON');
  }
}

function written(tag: number | undefined, write: () => void): Uint8Array {
  writer.reset();
  const start = tag === undefined ? undefined : writer.open(tag);
  write();
  if (start !== undefined) writer.close(start);
  return writer.take();
}

/** The fields of a shape, prepared for look-ups by the bytes of their names. */
interface Table {
  /** By the length of the name. */
  readonly fields: readonly (readonly Field[] | undefined)[];
  readonly embedded: readonly Field[];
}

interface Field {
  readonly name: string;
  readonly type: ProtoField['type'];
  readonly isRepeated: boolean;
  /** The tag of a length-delimited value. */
  readonly tag: number;
  readonly proto: ProtoField;
  /** The shape of one value, also if the field is repeated. */
  readonly schema: Schema;
  readonly mapValue: Field | undefined;
  /** The fields of a message. Set on first use, because shapes may be recursive. */
  table: Table | undefined;
}

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COLON = 0x3a;
const COMMA = 0x2c;
const SPACE = 0x20;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const FIRST_OF_NULL = 0x6e;
const ZERO = 0x30;
const DELIMITED = 2;
const FIRST = (1 << 3) | DELIMITED;
/** Longer strings are searched by native code. */
const SHORT_BYTES = 96;

// Each `copy` function writes the JSON value at `start`, and returns the offset after it.

function copyFields(json: Buffer, start: number, { fields, embedded }: Table): number {
  // The fields of an embedded struct are scattered over the same JSON object, so each struct takes its own pass.
  for (const field of embedded) copyValue(json, start, field);
  let at = expect(json, start, OPEN_OBJECT);
  while (json[at] !== CLOSE_OBJECT) {
    const nameStart = expect(json, at === start + 1 ? at : expect(json, at, COMMA), QUOTE);
    const nameEnd = plainEnd(json, nameStart);
    at = expect(json, expect(json, nameEnd, QUOTE), COLON);
    const field = findField(fields[nameEnd - nameStart], json, nameStart);
    if (field === undefined || json[at] === FIRST_OF_NULL) at = endOfValue(json, at);
    else at = field.isRepeated ? copyItems(json, at, field) : copyValue(json, at, field);
  }
  return at + 1;
}

function copyItems(json: Buffer, start: number, field: Field): number {
  let at = expect(json, start, OPEN_ARRAY);
  while (json[at] !== CLOSE_ARRAY) at = copyValue(json, at === start + 1 ? at : expect(json, at, COMMA), field);
  return at + 1;
}

function copyEntries(json: Buffer, start: number, tag: number, value: Field): number {
  let at = expect(json, start, OPEN_OBJECT);
  while (json[at] !== CLOSE_OBJECT) {
    const entry = writer.open(tag);
    at = copyString(json, at === start + 1 ? at : expect(json, at, COMMA), FIRST);
    at = copyValue(json, expect(json, at, COLON), value);
    writer.close(entry);
  }
  return at + 1;
}

/** Copies the frequent types, and decodes the others. */
function copyValue(json: Buffer, start: number, field: Field): number {
  const { type, tag } = field;
  if (type === 'string') return copyString(json, start, tag);
  if (field.mapValue !== undefined) return copyEntries(json, start, tag, field.mapValue);
  if (type === 'message' || type === 'quantity' || type === 'raw-json') {
    const opened = writer.open(tag);
    const end = copyContent(json, start, field);
    writer.close(opened);
    return end;
  }
  const end = endOfValue(json, start);
  writeValue(decodeValue(json, start, end, type === 'bytes' ? 'latin1' : 'utf8'), field.proto, field.schema, writer);
  return end;
}

function copyContent(json: Buffer, start: number, field: Field): number {
  if (field.type === 'message') return copyFields(json, start, (field.table ??= tableOf(field.schema)));
  if (field.type === 'quantity') return copyString(json, start, FIRST);
  const end = endOfValue(json, start);
  writer.slice(FIRST, json, start, end);
  return end;
}

function copyString(json: Buffer, start: number, tag: number): number {
  const quote = plainEnd(json, expect(json, start, QUOTE));
  if (quote >= 0) {
    writer.slice(tag, json, start + 1, quote);
    return quote + 1;
  }
  const end = endOfValue(json, start);
  writer.text(tag, decodeValue(json, start, end, 'utf8') as string);
  return end;
}

/** `encoding` is that of a string without escapes. Base64 is read much faster as Latin-1. */
function decodeValue(json: Buffer, start: number, end: number, encoding: 'latin1' | 'utf8'): Json {
  if (json[start] === QUOTE && plainEnd(json, start + 1) >= 0) return json.toString(encoding, start + 1, end - 1);
  return smallInteger(json, start, end) ?? readJson(json.toString('utf8', start, end));
}

/** Returns the value of one to nine digits, and undefined for any other text. */
function smallInteger(json: Buffer, start: number, end: number): number | undefined {
  if (end === start || end - start > 9) return undefined;
  let value = 0;
  for (let at = start; at < end; at++) {
    const digit = (json[at] as number) - ZERO;
    if (digit < 0 || digit > 9) return undefined;
    value = value * 10 + digit;
  }
  return value;
}

/** Returns the offset of the quote that ends the characters from `start` on, or -1 if there is an escape before it. */
function plainEnd(json: Buffer, start: number): number {
  const last = Math.min(json.length, start + SHORT_BYTES);
  for (let at = start; at < last; at++) {
    const byte = json[at];
    if (byte === QUOTE) return at;
    if (byte === BACKSLASH) return -1;
  }
  const end = json.indexOf(QUOTE, last);
  return json.subarray(last, end).includes(BACKSLASH) ? -1 : end;
}

function endOfValue(json: Buffer, start: number): number {
  const end = skipValue(json, start);
  if (end >= json.length || (json[start] as number) <= SPACE) throw notCompact();
  return end;
}

/** Returns the offset after a byte that must be at `at`. */
function expect(json: Buffer, at: number, byte: number): number {
  if (json[at] !== byte) throw notCompact();
  return at + 1;
}

const notCompact = (): SyntaxError => new SyntaxError('the value is not compact JSON of its shape');

function findField(fields: readonly Field[] | undefined, json: Buffer, start: number): Field | undefined {
  if (fields !== undefined) for (const field of fields) if (startsWithAt(json, field.name, start)) return field;
  return undefined;
}

const tables = new WeakMap<Schema, Table>();

function tableOf(lazy: Schema): Table {
  const schema = shapeOf(lazy);
  const known = tables.get(schema);
  if (known !== undefined) return known;
  const [fields, embedded]: [Field[][], Field[]] = [[], []];
  for (const field of planOf(schema).ordered)
    (field.embedded ? embedded : (fields[field.name.length] ??= [])).push(fieldOf(field));
  tables.set(schema, { fields, embedded });
  return { fields, embedded };
}

function fieldOf({ name, proto, schema }: Omit<PlannedField, 'embedded'>): Field {
  const values = proto.type === 'map' ? (schema.additionalProperties as Schema) : undefined;
  const isRepeated = proto.repeated === true && values === undefined;
  return {
    name,
    type: proto.type,
    isRepeated,
    tag: (proto.number << 3) | DELIMITED,
    proto,
    schema: isRepeated ? (schema.items as Schema) : schema,
    mapValue: values && fieldOf({ name, proto: values.proto as ProtoField, schema: values }),
    table: undefined,
  };
}
