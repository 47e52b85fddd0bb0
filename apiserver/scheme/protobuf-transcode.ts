import { WIRE_LIMITS } from '../../proto/limits.ts';
import { Writer } from '../../proto/writer.ts';
import { readJson } from './exact-json.ts';
import type { Json, JsonObject } from './json.ts';
import { type Span, skipValue } from './json-bytes.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { encodeMessage, writeValue } from './protobuf-encode.ts';
import { type PlannedField, planOf } from './protobuf-plan.ts';
import { noteRawTexts } from './raw-extension.ts';
import { type ProtoField, type Schema, shapeOf } from './schema.ts';

let writer = new Writer(WIRE_LIMITS.scratchBytes);
/** Set while an item of a series is converted. */
let lastValues: Map<Field, LastValue> | undefined;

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

/**
 * Returns a function that converts a series of objects, with the same results as `transcode`. Neighbors in a list have
 * much in common, so it copies the protobuf of a value that repeats. The JSON must not change afterwards.
 */
export function seriesTranscoder(schema: Schema, tag: number): (json: Buffer) => Uint8Array {
  // Weak, because a watch keeps the function after its initial objects.
  let kept: WeakRef<Map<Field, LastValue>> | undefined;
  return (json) => {
    lastValues = kept?.deref();
    if (lastValues === undefined) kept = new WeakRef((lastValues = new Map()));
    try {
      return transcode(json, schema, tag);
    } finally {
      lastValues = undefined;
    }
  };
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
  /** By the length of the label. */
  readonly fields: readonly (readonly Field[] | undefined)[];
  readonly embedded: readonly Field[];
  /** The field with which the last object began. */
  next: Field | undefined;
}

interface Field {
  /** The name in quotes, and a colon. */
  readonly label: Buffer;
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
  /** The field that followed this one last. Objects of a shape mostly have one order, so it is tried first. */
  next: Field | undefined;
}

/** The object or list that a field had last in a series. */
interface LastValue extends Span {
  readonly json: Buffer;
  /** Set when the value first repeats. */
  protobuf: Uint8Array | undefined;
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

function copyFields(json: Buffer, start: number, table: Table): number {
  // The fields of an embedded struct are scattered over the same JSON object, so each struct takes its own pass.
  for (const field of table.embedded) copyValue(json, start, field);
  let at = expect(json, start, OPEN_OBJECT);
  let previous: Table | Field = table;
  while (json[at] !== CLOSE_OBJECT) {
    if (at > start + 1) at = expect(json, at, COMMA);
    let field: Field | undefined = previous.next;
    if (field === undefined || !hasLabel(json, at, field)) field = previous.next = findField(json, at, table);
    at = field === undefined ? endOfLabel(json, at) : at + field.label.length;
    previous = field ?? previous;
    if (field === undefined || json[at] === FIRST_OF_NULL) at = endOfValue(json, at);
    else if (lastValues === undefined || !isContainer(json[at])) at = copyField(json, at, field);
    else at = copyOrReuse(json, at, field, lastValues);
  }
  return at + 1;
}

const isContainer = (first: number | undefined): boolean => first === OPEN_OBJECT || first === OPEN_ARRAY;

const copyField = (json: Buffer, start: number, field: Field): number =>
  field.isRepeated ? copyItems(json, start, field) : copyValue(json, start, field);

function copyOrReuse(json: Buffer, start: number, field: Field, values: Map<Field, LastValue>): number {
  const last = values.get(field);
  const isSame = last !== undefined && repeatsAt(json, start, last);
  if (isSame && last.protobuf !== undefined) {
    writer.append(last.protobuf);
    return start + last.end - last.start;
  }
  const offset = writer.sizeBytes;
  const end = copyField(json, start, field);
  if (isSame) last.protobuf = writer.take().slice(offset);
  else if (end - start >= SCHEME_LIMITS.minReusedBytes && end - start <= SCHEME_LIMITS.maxReusedBytes)
    values.set(field, { json, start, end, protobuf: undefined });
  return end;
}

/** An object or a list ends with its own bracket, so equal bytes at `start` are a whole value. */
function repeatsAt(json: Buffer, start: number, last: LastValue): boolean {
  const end = start + last.end - last.start;
  return json[end - 1] === last.json[last.end - 1] && json.compare(last.json, last.start, last.end, start, end) === 0;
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

const findField = (json: Buffer, start: number, { fields }: Table): Field | undefined =>
  fields[endOfLabel(json, start) - start]?.find((field) => hasLabel(json, start, field));

const endOfLabel = (json: Buffer, start: number): number =>
  expect(json, expect(json, plainEnd(json, expect(json, start, QUOTE)), QUOTE), COLON);

function hasLabel(json: Buffer, start: number, { label }: Field): boolean {
  for (let i = 0; i < label.length; i++) if (json[start + i] !== label[i]) return false;
  return true;
}

const tables = new WeakMap<Schema, Table>();

function tableOf(lazy: Schema): Table {
  const schema = shapeOf(lazy);
  const known = tables.get(schema);
  if (known !== undefined) return known;
  const fields: Field[][] = [];
  const embedded: Field[] = [];
  for (const planned of planOf(schema).ordered) {
    const field = fieldOf(planned);
    (planned.embedded ? embedded : (fields[field.label.length] ??= [])).push(field);
  }
  const table = { fields, embedded, next: undefined };
  tables.set(schema, table);
  return table;
}

function fieldOf({ name, proto, schema }: Omit<PlannedField, 'embedded'>): Field {
  const values = proto.type === 'map' ? (schema.additionalProperties as Schema) : undefined;
  const isRepeated = proto.repeated === true && values === undefined;
  return {
    label: Buffer.from(`"${name}":`),
    type: proto.type,
    isRepeated,
    tag: (proto.number << 3) | DELIMITED,
    proto,
    schema: isRepeated ? (schema.items as Schema) : schema,
    mapValue: values && fieldOf({ name, proto: values.proto as ProtoField, schema: values }),
    table: undefined,
    next: undefined,
  };
}
