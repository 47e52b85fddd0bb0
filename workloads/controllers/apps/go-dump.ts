import { sortedJson } from '../../../apiserver/scheme/exact-json.ts';
import { isArray, isObject, type Json, type JsonObject } from '../../../apiserver/scheme/json.ts';
import { parseQuantity } from '../../../apiserver/scheme/quantity.ts';
import type { Schema } from '../../../apiserver/scheme/schema.ts';
import { goEmbeddedType, goFieldName, goStringType } from './go-names.ts';

/**
 * Returns the text that kube-controller-manager hashes for an object: its Go value, with every field and type name. The
 * order of the fields is that of the schema. Source: k8s.io/utils/dump ForHash.
 */
export const goDump = (schema: Schema, value: Json): string => `(v1.${nameOf(schema)})${struct(schema, value)}`;

const NIL = '<nil>';
const nameOf = ({ name = '' }: Schema): string => name.slice(name.lastIndexOf('.') + 1);

function struct(schema: Schema, value: Json | undefined): string {
  const type = nameOf(schema);
  const object: JsonObject = isObject(value) ? value : {};
  const properties = Object.entries(schema.properties ?? {});
  const print = ([name, property]: readonly [string, Schema]): string =>
    `${goFieldName(type, name)}:${field(property, object[name] ?? undefined, goStringType(type, name))}`;
  const embedded = properties.filter(([, { proto }]) => proto?.inside !== undefined);
  const fields = properties.flatMap((entry) => {
    if (entry[1].proto?.inside === undefined) return [print(entry)];
    const name = goEmbeddedType(type);
    return entry === embedded[0] ? [`${name}:(v1.${name}){${embedded.map(print).join(' ')}}`] : [];
  });
  return `{${fields.join(' ')}}`;
}

function field(schema: Schema, value: Json | undefined, stringType: string): string {
  const { proto, items, additionalProperties } = schema;
  const kind = proto?.type ?? 'string';
  if (items !== undefined) {
    const printed = isArray(value) ? value.map((item) => content(kind, items, item)) : [];
    return `([]${typeOf(kind, items, stringType)})${printed.length === 0 ? NIL : `[${printed.join(' ')}]`}`;
  }
  if (typeof additionalProperties === 'object') return map(additionalProperties, value);
  const type = typeOf(kind, schema, stringType);
  if (proto?.always) return `(${type})${content(kind, schema, value)}`;
  return `(*${type})${value === undefined ? NIL : content(kind, schema, value)}`;
}

function map(element: Schema, value: Json | undefined): string {
  const kind = element.proto?.type ?? 'string';
  const entries = Object.entries(isObject(value) ? value : {})
    .sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    .map(([key, item]) => `${key}:${content(kind, element, item)}`);
  const type = kind === 'quantity' ? 'v1.ResourceList' : 'map[string]string';
  return `(${type})${entries.length === 0 ? NIL : `map[${entries.join(' ')}]`}`;
}

function typeOf(kind: string, schema: Schema, stringType: string): string {
  if (kind === 'string') return stringType;
  if (kind === 'quantity') return 'resource.Quantity';
  if (kind === 'int-or-string') return 'intstr.IntOrString';
  return schema.name === undefined ? kind : `v1.${nameOf(schema)}`;
}

function content(kind: string, schema: Schema, value: Json | undefined): string {
  switch (kind) {
    case 'message':
      return struct(schema, value);
    case 'string':
      return String(value ?? '');
    case 'bool':
      return String(value ?? false);
    case 'int32':
    case 'int64':
      return String(value ?? 0);
    case 'quantity':
      return quantity(String(value ?? '0'));
    case 'int-or-string':
      return typeof value === 'string'
        ? `{Type:(intstr.Type)1 IntVal:(int32)0 StrVal:(string)${value}}`
        : `{Type:(intstr.Type)0 IntVal:(int32)${value ?? 0} StrVal:(string)}`;
    default:
      // A time or managedFields. Go's text for a time that is set includes the time zone tables of the process.
      return value === undefined
        ? '{Time:(time.Time){wall:(uint64)0 ext:(int64)0 loc:(*time.Location)<nil>}}'
        : sortedJson(value);
  }
}

const FORMATS = { decimal: 'DecimalSI', binary: 'BinarySI', exponent: 'DecimalExponent' } as const;

/** Prints the state that Go's parser leaves for a quantity in canonical form. Source: resource.ParseQuantity. */
function quantity(text: string): string {
  const { nanos = 0n, format = 'decimal' } = parseQuantity(text) ?? {};
  const [, digits = '0', suffix = ''] = /^-?(\d+)(.*)$/.exec(text) ?? [];
  const isBinary = format === 'binary';
  const power = isBinary ? 0 : powerOf(suffix);
  // Go uses an int64 when its estimate of the number of digits fits, and a big decimal otherwise.
  const isSmall = digits.length <= (isBinary ? 14 - 3 * ' KMGTPE'.indexOf(suffix.charAt(0)) : 18);
  const value = isBinary ? nanos / 1_000_000_000n : `${nanos < 0n ? '-' : ''}${digits}`;
  const keepsText = isSmall && (isBinary ? BigInt(digits) % 8n !== 0n : !digits.endsWith('000'));
  const small = isSmall
    ? `value:(int64)${value} scale:(resource.Scale)${power}`
    : 'value:(int64)0 scale:(resource.Scale)0';
  return [
    `{i:(resource.int64Amount){${small}}`,
    `d:(resource.infDecAmount){Dec:(*inf.Dec)${isSmall ? NIL : bigDecimal(nanos)}}`,
    `s:(string)${keepsText ? text : ''}`,
    `Format:(resource.Format)${FORMATS[format]}}`,
  ].join(' ');
}

const powerOf = (suffix: string): number =>
  suffix.length > 1 ? Number(suffix.slice(1)) : 3 * 'num kMGTPE'.indexOf(suffix || ' ') - 9;

function bigDecimal(nanos: bigint): string {
  const words: bigint[] = [];
  for (let rest = nanos < 0n ? -nanos : nanos; rest > 0n; rest >>= 64n) words.push(BigInt.asUintN(64, rest));
  return `{unscaled:(big.Int){neg:(bool)${nanos < 0n} abs:(big.nat)[${words.join(' ')}]} scale:(inf.Scale)9}`;
}
