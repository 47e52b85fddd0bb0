import { utf8Text } from '../../base/bytes.ts';
import { Reader, WireError } from '../../proto/reader.ts';
import { isNothing } from './decode-typed.ts';
import { wholeNumber } from './exact-json.ts';
import { type Json, type JsonObject, setOwn } from './json.ts';
import { parseJson, TextError } from './json-text.ts';
import { fieldsV1 } from './meta-v1.ts';
import { ProtobufError } from './protobuf-error.ts';
import { type PlannedField, planOf } from './protobuf-plan.ts';
import { formatQuantity, parseQuantity, QUANTITY_FORM } from './quantity.ts';
import { isRawExtension, keepRawText } from './raw-extension.ts';
import { type ProtoField, type Schema, shapeOf } from './schema.ts';
import { findFieldSet } from './shared-field-sets.ts';
import { hasSpace, isRetiredField } from './unknown-fields.ts';
import { fillUnset } from './unset.ts';
import { countJsonValues, TooManyValues } from './value-count.ts';

const VARINT = 0;
const FIXED64 = 1;
const DELIMITED = 2;

export interface DecodeOptions {
  /** Receives the fields that the shape does not have, as `PodSpec.#44`. */
  readonly unknown?: string[];
  /** The limit on the fields and items that are kept. By default there is none. */
  readonly maxValues?: number;
  /** Keeps a quantity that a request could not have, because kube-apiserver stores larger ones. */
  readonly isStored?: boolean;
}

/**
 * Decodes one message of Kubernetes' protobuf form into the JSON form of its shape. Fields that the shape does not have
 * are skipped. Errors: ProtobufError, TooManyValues.
 */
export function decodeMessage(bytes: Uint8Array, schema: Schema, options: DecodeOptions = {}): JsonObject {
  try {
    return message(new MessageReader(bytes, options), schema);
  } catch (error) {
    if (error instanceof WireError) throw new ProtobufError(error.message);
    if (error instanceof TextError) throw new ProtobufError('proto: a field with embedded JSON is malformed');
    throw error;
  }
}

class MessageReader extends Reader {
  readonly isStored: boolean;
  readonly #unknown: string[] | undefined;
  readonly #maxValues: number;
  #values = 0;

  constructor(bytes: Uint8Array, { unknown, maxValues = Number.POSITIVE_INFINITY, isStored = false }: DecodeOptions) {
    super(bytes);
    this.isStored = isStored;
    this.#unknown = unknown;
    this.#maxValues = maxValues;
  }

  /** Counts fields or items of the result. Errors: TooManyValues. */
  count(values = 1): void {
    this.#values += values;
    if (this.#values > this.#maxValues) throw new TooManyValues(this.#maxValues);
  }

  /** Like `count`, for the values of embedded JSON before it is parsed. */
  countJson(text: string): void {
    if (Number.isFinite(this.#maxValues)) this.count(countJsonValues(text));
  }

  /** Kubernetes accepts and stores strings that are not UTF-8, and serves them in JSON with replacement characters. */
  override text(): string {
    return utf8Text(this.bytes());
  }

  /** Skips a field that `schema` does not have. Errors: WireError if it is one of `known` with another wire type. */
  skipUnknown(tag: number, schema: Schema, known: ReadonlySet<number>): void {
    const { name = '' } = schema;
    const number = tag >>> 3;
    if (isRetiredField(schema, number) && ((tag & 7) === VARINT || (tag & 7) === DELIMITED)) {
      const isEmpty = (tag & 7) === VARINT ? this.int64Big() === 0n : this.bytes().length === 0;
      if (isEmpty) return;
    } else this.skip(tag, name, known);
    if (this.#unknown === undefined) return;
    const field = `${name.slice(name.lastIndexOf('.') + 1)}.#${number}`;
    if (hasSpace(this.#unknown) && !this.#unknown.includes(field)) this.#unknown.push(field);
  }
}

const EMPTY: ReadonlySet<number> = new Set();
/** Represents the small wrapper messages of quantities, times, map entries and the like. */
const WRAPPER: Schema = { name: 'value' };

function message(reader: MessageReader, schema: Schema): JsonObject {
  const object: JsonObject = {};
  readFields(reader, schema, object);
  fillUnset(object, schema);
  return object;
}

function readFields(reader: MessageReader, schema: Schema, object: JsonObject): void {
  const plan = planOf(schema);
  for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
    const field = plan.byNumber.get(tag >>> 3);
    if (field === undefined || (tag & 7) !== wireTypeOf(field.proto)) {
      reader.skipUnknown(tag, schema, plan.numbers);
      continue;
    }
    if (field.embedded) {
      const outer = reader.enter();
      readFields(reader, field.schema, object);
      reader.leave(outer);
    } else if (field.proto.type === 'map') mapEntry(reader, field, object);
    else if (field.proto.repeated) append(reader, field, object);
    else set(reader, field, object);
  }
}

function set(reader: MessageReader, field: PlannedField, object: JsonObject): void {
  const decoded = value(reader, field.proto, field.schema);
  if (decoded !== null && !isNothing(decoded, field.schema)) {
    reader.count();
    object[field.name] = decoded;
  } else if (object[field.name] !== undefined) delete object[field.name];
}

function append(reader: MessageReader, { name, proto, schema }: PlannedField, object: JsonObject): void {
  reader.count();
  const item = value(reader, proto, schema.items as Schema);
  const list = object[name];
  if (Array.isArray(list)) list.push(item);
  else object[name] = [item];
}

function mapEntry(reader: MessageReader, field: PlannedField, object: JsonObject): void {
  const of = field.schema.additionalProperties as Schema;
  const proto = of.proto as ProtoField;
  reader.count();
  let key = '';
  let entry: Json | undefined;
  nested(reader, (tag) => {
    if (tag === ((1 << 3) | DELIMITED)) key = reader.text();
    else if (tag === ((2 << 3) | wireTypeOf(proto))) entry = value(reader, proto, of);
    else return false;
    return true;
  });
  const entries = (object[field.name] ??= {}) as JsonObject;
  if (proto.type === 'quantity') entry ??= '0';
  if (entry === undefined) entry = proto.type === 'message' ? {} : proto.type === 'string-list' ? [] : '';
  setOwn(entries, key, entry);
}

/** Reads the message that comes next; `read` is given each tag and returns false for fields that it does not know. */
function nested(reader: MessageReader, read: (tag: number) => boolean): void {
  const outer = reader.enter();
  for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
    if (!read(tag)) reader.skipUnknown(tag, WRAPPER, EMPTY);
  }
  reader.leave(outer);
}

function value(reader: MessageReader, proto: ProtoField, schema: Schema): Json {
  switch (proto.type) {
    case 'string':
      return reader.text();
    case 'bytes':
      return base64(reader.bytes());
    case 'bool':
      return reader.bool();
    case 'int32':
      return reader.int32();
    case 'int64':
      return wholeNumber(reader.int64Big());
    case 'double':
      return reader.double();
    case 'message': {
      const outer = reader.enter();
      const decoded = message(reader, shapeOf(schema));
      reader.leave(outer);
      return decoded;
    }
    case 'time':
    case 'micro-time':
      return timestamp(reader, proto.type === 'micro-time');
    case 'raw-json':
      return rawJson(reader, schema);
    case 'string-list':
      return stringList(reader);
    case 'int-or-string':
      return intOrString(reader);
    case 'quantity':
      return quantity(reader);
    case 'duration':
      return duration(reader);
    case 'json-schema-or-bool':
    case 'json-schema-or-array':
    case 'json-schema-or-strings':
      return union(reader, proto.type, shapeOf(schema));
    case 'map':
      throw new ProtobufError('proto: a map inside of a list or map');
  }
}

function wireTypeOf(proto: ProtoField): number {
  if (proto.type === 'bool' || proto.type === 'int32' || proto.type === 'int64') return VARINT;
  return proto.type === 'double' ? FIXED64 : DELIMITED;
}

const base64 = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64');

const FIRST_VARINT = (1 << 3) | VARINT;
const FIRST = (1 << 3) | DELIMITED;
const SECOND_VARINT = (2 << 3) | VARINT;
const SECOND = (2 << 3) | DELIMITED;
const THIRD = (3 << 3) | DELIMITED;
/** The years 9999 and 0, the last and the first that RFC 3339 can represent. */
const MAX_SECONDS = 253402300799;
const MIN_SECONDS = -62167219200;
/** Go's zero time, which is the same as no time. */
const ZERO_SECONDS = -62135596800;

/** Timestamp: seconds = 1, nanos = 2. The empty message is an unset time. */
function timestamp(reader: MessageReader, micro: boolean): Json {
  let seconds: number | undefined;
  let nanos = 0;
  nested(reader, (tag) => {
    if (tag === FIRST_VARINT) seconds = reader.int64();
    else if (tag === SECOND_VARINT) nanos = reader.int32();
    else return false;
    return true;
  });
  if (seconds === undefined && nanos === 0) return null;
  if (seconds === ZERO_SECONDS && (!micro || nanos < 1000)) return null;
  seconds ??= 0;
  if (seconds > MAX_SECONDS || seconds < MIN_SECONDS) throw new ProtobufError('timestamp is out of range');
  const whole = new Date(seconds * 1000).toISOString().slice(0, 19);
  if (!micro) return `${whole}Z`;
  const fraction = Math.floor(Math.min(Math.max(nanos, 0), 999_999_999) / 1000);
  return `${whole}.${String(fraction).padStart(6, '0')}Z`;
}

/** RawExtension, JSON and FieldsV1: raw = 1, JSON text. */
function rawJson(reader: MessageReader, schema: Schema): Json {
  let raw = '';
  nested(reader, (tag) => {
    if (tag !== FIRST) return false;
    raw = reader.text();
    return true;
  });
  if (raw === '') return null;
  // Clients send back the field sets that they were given.
  const shared = schema.definition === fieldsV1 ? findFieldSet(raw) : undefined;
  if (shared !== undefined) return shared;
  reader.countJson(raw);
  const { value: parsed } = parseJson(raw);
  if (isRawExtension(schema)) keepRawText(parsed, raw);
  return parsed;
}

function stringList(reader: MessageReader): Json {
  const items: string[] = [];
  nested(reader, (tag) => {
    if (tag !== FIRST) return false;
    reader.count();
    items.push(reader.text());
    return true;
  });
  return items;
}

/** type = 1 (0: integer, 1: text), intVal = 2, strVal = 3. */
function intOrString(reader: MessageReader): Json {
  let isText = false;
  let number = 0;
  let text = '';
  nested(reader, (tag) => {
    if (tag === FIRST_VARINT) isText = reader.int64() !== 0;
    else if (tag === SECOND_VARINT) number = reader.int32();
    else if (tag === THIRD) text = reader.text();
    else return false;
    return true;
  });
  return isText ? text : number;
}

function quantity(reader: MessageReader): Json {
  let text = '0';
  nested(reader, (tag) => {
    if (tag !== FIRST) return false;
    text = reader.text();
    return true;
  });
  const parsed = parseQuantity(text);
  if (parsed !== undefined) return formatQuantity(parsed);
  if (reader.isStored) return text;
  throw new ProtobufError(QUANTITY_FORM);
}

/** duration = 1, nanoseconds; in JSON as Go writes durations. */
function duration(reader: MessageReader): Json {
  let nanoseconds = 0;
  nested(reader, (tag) => {
    if (tag !== FIRST_VARINT) return false;
    nanoseconds = reader.int64();
    return true;
  });
  return `${nanoseconds / 1e9}s`;
}

/**
 * JSONSchemaPropsOrBool {allows = 1, schema = 2}, …OrArray {schema = 1, jSONSchemas = 2}, …OrStringArray {schema = 1,
 * property = 2}.
 */
function union(reader: MessageReader, type: ProtoField['type'], schema: Schema): Json {
  let found: Json = null;
  const list: Json[] = [];
  const props = (): Json => value(reader, { number: 0, type: 'message' }, schema);
  nested(reader, (tag) => {
    if (tag !== FIRST_VARINT) reader.count();
    if (type === 'json-schema-or-bool' && tag === FIRST_VARINT) {
      const allows = reader.bool();
      found ??= allows;
    } else if (type === 'json-schema-or-bool' && tag === SECOND) found = props();
    else if (type !== 'json-schema-or-bool' && tag === FIRST) found = props();
    else if (type === 'json-schema-or-array' && tag === SECOND) list.push(props());
    else if (type === 'json-schema-or-strings' && tag === SECOND) list.push(reader.text());
    else return false;
    return true;
  });
  return found ?? (type === 'json-schema-or-bool' ? false : list);
}
