import { noteEmpty } from './empty-lists.ts';
import { goTypeOf } from './go-values.ts';
import { isArray, isObject, type Json, type JsonObject, jsonTypeOf, ownOf } from './json.ts';
import { memberPath } from './json-source.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { readMoment } from './moment.ts';
import { formatQuantity, parseQuantity, QUANTITY_FORM } from './quantity.ts';
import { propertiesOf, type Schema, shapeOf } from './schema.ts';
import { fillUnset } from './unset.ts';

/** A value of the wrong type. The message is that of Go's JSON decoder. */
export class TypeMismatch extends Error {
  override readonly name = 'TypeMismatch';
  /** The message of Kubernetes' converter from unstructured objects, which strategic merge and apply use. */
  unstructuredMessage: string = this.message;
}

/**
 * Makes `value` (private to the caller) conform to a built-in shape, in place, and returns it. Unknown fields are
 * dropped and reported (`unknown field "spec.x"`). Null is removed, and so are values that Kubernetes' own types cannot
 * distinguish from absent (zero values of non-pointers, empty lists and maps). `known`: a previously decoded value of
 * this shape; the parts that `value` shares with it are skipped. Errors: TypeMismatch.
 */
export function decodeTyped(value: Json, schema: Schema, faults: string[], known?: JsonObject): Json {
  return new Walk(faults).value(value, schema, schema.name ?? '', known);
}

/** The name of a field, the index of an item, or the key of a map. */
type Step = string | number | { readonly key: string };

class Walk {
  readonly #faults: string[];
  readonly #path: Step[] = [];
  constructor(faults: string[]) {
    this.#faults = faults;
  }

  /** `owner`: the name of the innermost named shape, which Go's messages begin with. */
  value(value: Json, schema: Schema, owner: string, known?: Json): Json {
    // The protobuf settings of a list describe its items.
    switch (schema.proto?.repeated ? undefined : schema.proto?.type) {
      case 'raw-json':
        return value;
      case 'json-schema-or-bool':
        return typeof value === 'boolean' ? value : this.#object(value, shapeOf(schema), owner);
      case 'json-schema-or-array':
        if (isObject(value)) return this.#object(value, shapeOf(schema), owner);
        // Kubernetes reads any other value, such as `items: true`, as no schema.
        return isArray(value) ? value.map((item, i) => this.#below(i, item, shapeOf(schema), owner)) : [];
      case 'json-schema-or-strings':
        return isArray(value) ? value : this.#object(value, shapeOf(schema), owner);
      case 'int-or-string':
        if (typeof value === 'string' || (isWhole(value) && inRange(value, 'int32'))) return value;
        throw this.#mismatch(value, owner, 'int32');
      case 'quantity':
        return canonicalQuantity(value);
      default:
        return this.#shaped(value, shapeOf(schema), owner, known);
    }
  }

  #shaped(value: Json, schema: Schema, owner: string, known: Json | undefined): Json {
    switch (schema.type) {
      case 'object':
        return this.#object(value, schema, owner, known);
      case 'array':
        return this.#list(value, schema, owner);
      case 'string':
        if (typeof value === 'string') return text(value, schema) ?? this.#zeroTime(value);
        if (schema.format === 'byte' && isArray(value)) return this.#bytes(value, owner);
        throw this.#mismatch(value, owner, schema.format === 'byte' ? '[]uint8' : 'string');
      case 'integer':
        if (isWhole(value) && inRange(value, schema.format)) return value;
        throw this.#mismatch(value, owner, schema.format ?? 'int64');
      case 'number':
        if (typeof value === 'number' || typeof value === 'bigint') return Number(value);
        throw this.#mismatch(value, owner, 'float64');
      case 'boolean':
        if (typeof value === 'boolean') return value;
        throw this.#mismatch(value, owner, 'bool');
      default:
        return value;
    }
  }

  /** A zero time is absent, except as the object's deletionTimestamp, which a client may not set to any value. */
  #zeroTime(value: string): string | null {
    const [first, second] = this.#path;
    return first === 'metadata' && second === 'deletionTimestamp' ? value : null;
  }

  /** Go also accepts bytes as a list of numbers. */
  #bytes(list: readonly Json[], owner: string): string {
    const bytes = list.map((item) => {
      if (item === null || (isWhole(item) && item >= 0 && item <= 255)) return Number(item);
      throw this.#mismatch(item, owner, 'uint8');
    });
    return Buffer.from(bytes).toString('base64');
  }

  #object(value: Json, schema: Schema, owner: string, known?: Json): Json {
    if (!isObject(value)) throw this.#mismatch(value, owner, goType(schema));
    if (schema.properties !== undefined)
      return this.#properties(value, schema, schema.name ?? owner, isObject(known) ? known : NOTHING);
    const of = schema.additionalProperties;
    if (typeof of !== 'object') return value;
    for (const name of Object.keys(value)) {
      const inner = value[name] as Json;
      value[name] = inner === null ? zeroOf(of) : this.#entry(name, inner, of, owner);
    }
    return value;
  }

  #properties(value: JsonObject, schema: Schema, owner: string, known: JsonObject): JsonObject {
    const properties = propertiesOf(schema);
    for (const name of Object.keys(value)) {
      const inner = value[name] as Json;
      if (known !== NOTHING && inner === ownOf(known, name)) continue;
      const property = properties?.get(name);
      if (property === undefined) {
        delete value[name];
        if (this.#faults.length < SCHEME_LIMITS.maxReportedFaults)
          this.#faults.push(`unknown field "${pathText([...this.#path, name])}"`);
        continue;
      }
      const decoded = inner === null ? null : this.#below(name, inner, property, owner, known[name]);
      if (decoded !== null && !isNothing(decoded, property)) value[name] = decoded;
      else {
        delete value[name];
        if (typeof decoded === 'object' && decoded !== null) noteEmpty(value, name, decoded);
      }
    }
    fillUnset(value, schema);
    return value;
  }

  #list(value: Json, schema: Schema, owner: string): Json {
    if (!isArray(value)) throw this.#mismatch(value, owner, goType(schema));
    const of = schema.items;
    if (of === undefined) return value;
    for (let i = 0; i < value.length; i++) {
      const item = value[i] as Json;
      value[i] = item === null ? zeroOf(of) : this.#below(i, item, of, owner);
    }
    return value;
  }

  #below(step: string | number, value: Json, schema: Schema, owner: string, known?: Json): Json {
    this.#path.push(step);
    const decoded = this.value(value, schema, owner, known);
    this.#path.pop();
    return decoded;
  }

  #entry(key: string, value: Json, schema: Schema, owner: string): Json {
    if (typeof value !== 'object') return this.value(value, schema, owner);
    this.#path.push({ key });
    const decoded = this.value(value, schema, owner);
    this.#path.pop();
    return decoded;
  }

  #mismatch(value: Json, owner: string, wanted: string): TypeMismatch {
    const place = { owner, path: pathText(this.#path.filter((step) => typeof step === 'string')) };
    const isNumber = (typeof value === 'number' || typeof value === 'bigint') && /^u?int/.test(wanted);
    const error = isNumber ? integerMismatch(String(value), place, wanted) : mismatch(jsonTypeOf(value), place, wanted);
    error.unstructuredMessage = unstructuredMessage(value, wanted);
    return error;
  }
}

const NOTHING: JsonObject = Object.freeze({});

/** A path as Go's decoder names it: `spec.ports[0].name`. */
const pathText = (path: readonly Step[]): string =>
  path.reduce<string>(
    (text, step) =>
      typeof step === 'number' ? `${text}[${step}]` : memberPath(text, typeof step === 'string' ? step : step.key),
    '',
  );

/** True for values that Kubernetes' encoder leaves out (omitempty). Objects of fixed shape stay, even when empty. */
export function isNothing(value: Json, property: Schema): boolean {
  // Raw JSON is opaque: `default: []` of a CRD's schema is a value.
  if (property.proto?.type === 'raw-json' && property.proto.repeated !== true) return false;
  if (isArray(value)) return value.length === 0;
  if (isObject(value)) return property.proto?.type === 'map' && Object.keys(value).length === 0;
  if (property.proto?.type === 'bytes') return value === '' && property.unset === undefined;
  if (property.proto?.always !== true) return false;
  // The zero value is the number; an empty name is a name.
  if (property.proto.type === 'int-or-string') return value === 0;
  return value === '' || value === 0 || value === false;
}

/** The value that null stands for in a list or map: Go's zero value. */
function zeroOf(schema: Schema): Json {
  const shape = shapeOf(schema);
  if (schema.proto?.type === 'raw-json' || shape.format === 'date-time') return null;
  if (schema.proto?.type === 'quantity') return '0';
  switch (shape.type) {
    case 'object': {
      const zero: JsonObject = {};
      fillUnset(zero, shape);
      return zero;
    }
    case 'array':
      return [];
    case 'string':
      return '';
    case 'integer':
    case 'number':
      return 0;
    case 'boolean':
      return false;
    default:
      return null;
  }
}

const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

function text(value: string, schema: Schema): string | null {
  if (schema.format === 'byte') return base64(value);
  if (schema.format === 'date-time') return moment(value, schema.proto?.type === 'micro-time');
  return value;
}

function base64(value: string): string {
  // Nearly all values are canonical, and the native codec proves that many times faster than the pattern.
  if (canonical(value) === value) return value;
  const compact = value.includes('\n') || value.includes('\r') ? value.replace(/[\r\n]/g, '') : value;
  // The unused bits before the padding are dropped.
  if (BASE64.test(compact)) return canonical(compact);
  const bad = compact.search(/[^A-Za-z0-9+/]/);
  throw new TypeMismatch(`illegal base64 data at input byte ${bad < 0 ? compact.length : bad}`);
}

const canonical = (text: string): string => Buffer.from(text, 'base64').toString('base64');

/** Go's zero time is the same as no time. */
function moment(value: string, isMicro: boolean): string | null {
  const read = readMoment(value, { isMicro });
  if ('fault' in read) throw new TypeMismatch(read.fault);
  return /^0001-01-01T00:00:00(?:\.0+)?Z$/.test(read.text) ? null : read.text;
}

function canonicalQuantity(value: Json): string {
  const given = typeof value === 'object' ? '' : String(value).trim();
  const quantity = parseQuantity(given);
  if (quantity !== undefined) return formatQuantity(quantity);
  const hasForm = /^[+-]?\d*(?:\.\d*)?[eEinumkKMGTP]+[+-]?\d*$/.test(given.slice(0, 200));
  throw new TypeMismatch(hasForm ? "unable to parse quantity's suffix" : QUANTITY_FORM);
}

/** Whole numbers of 64 bits; larger ones were rounded when they were read (exact-json.ts). */
const isWhole = (value: Json): value is number | bigint => typeof value === 'bigint' || Number.isSafeInteger(value);

const inRange = (value: number | bigint, format: string | undefined): boolean =>
  format !== 'int32' || (value >= -2147483648 && value <= 2147483647);

/** The innermost named shape around a value, and the names of the fields that lead to it. */
interface Place {
  readonly owner: string;
  readonly path: string;
}

export const integerMismatch = (literal: string, place: Place, wanted: string): TypeMismatch =>
  mismatch(`number ${literal}`, place, wanted);

function mismatch(found: string, { owner, path }: Place, wanted: string): TypeMismatch {
  const where = path === '' ? 'Go value' : `Go struct field ${owner.slice(owner.lastIndexOf('.') + 1)}.${path}`;
  return new TypeMismatch(`json: cannot unmarshal ${found} into ${where} of type ${wanted}`);
}

function unstructuredMessage(value: Json, wanted: string): string {
  const found = isArray(value) ? 'slice' : isObject(value) ? 'map' : goTypeOf(value);
  if (wanted.startsWith('[]')) return `cannot restore slice from ${found}`;
  if (wanted.startsWith('map[')) return `cannot restore map from ${found}`;
  if (wanted.includes('.')) return `cannot restore struct from: ${found}`;
  const isConvertible = wanted.includes('int')
    ? /^(?:int|float)64$/.test(found)
    : wanted === 'string' && found === 'int64';
  return isConvertible ? `cannot convert ${found} to ${wanted}` : `unrecognized type: ${wanted}`;
}

/** The name Go has for a shape: `v1.ObjectMeta`, `[]v1.OwnerReference`, `map[string]string`. */
function goType(schema: Schema): string {
  const shape = shapeOf(schema);
  if (shape.name !== undefined) return shape.name.split('.').slice(-2).join('.');
  if (shape.type === 'array') return `[]${shape.items === undefined ? 'interface {}' : goType(shape.items)}`;
  if (shape.type === 'object') {
    const of = shape.additionalProperties;
    return `map[string]${typeof of === 'object' ? goType(of) : 'interface {}'}`;
  }
  if (shape.format === 'byte') return '[]uint8';
  if (shape.type === 'integer') return shape.format ?? 'int64';
  return shape.type === 'boolean' ? 'bool' : shape.type === 'number' ? 'float64' : (shape.type ?? 'interface {}');
}
