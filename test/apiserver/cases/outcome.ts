import { isDeepStrictEqual } from 'node:util';
import type { Json, JsonObject } from '../../../apiserver/scheme/json.ts';
import type { Answer } from '../kit/server.ts';

/** A server's answer to a case, without the parts that differ from run to run. */
export interface Outcome {
  readonly code: number;
  readonly reason?: string;
  /** For rejections: `field: reason: message`, in the server's order; the message where there are none. */
  readonly causes?: readonly string[];
  /** For objects: the differences from the answer to the unchanged base, as path and value. */
  readonly values?: Readonly<Record<string, Json>>;
  readonly warnings?: readonly string[];
  /** For anything else (tables, lists): the whole answer. */
  readonly body?: Json;
}

export function refusalOf({ code, body }: Answer): Outcome {
  const causes = (body?.details?.causes ?? []) as readonly { field?: string; reason?: string; message?: string }[];
  const texts = causes.map(({ field = '', reason = '', message = '' }) => `${field}: ${reason}: ${message}`);
  return {
    code,
    ...(typeof body?.reason === 'string' ? { reason: body.reason } : {}),
    causes: (texts.length > 0 ? texts : [typeof body === 'string' ? body : String(body?.message)]).map(withoutUids),
  };
}

/** Differs from run to run, or says which server it was. */
const UNSTABLE = new Set(['uid', 'resourceVersion', 'creationTimestamp', 'managedFields', 'selfLink', 'continue']);
const UID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g;
/** The suffix that the server appends to a generateName of the cases. */
const GENERATED = /\bgen-[a-z0-9]{5}$/;
/** Types of schemas are numbered in messages. */
const SELF_TYPE = /\bselfType\d+/g;
const withoutUids = (text: string): string =>
  text.replace(UID, '<uid>').replace(GENERATED, 'gen-<random>').replace(SELF_TYPE, 'selfType');
/** The age of an object that was just made, or of a moment that a case names: days, and one day years. */
const AGE = /^(?:\d+s|\d+d|\d+y(?:\d+d)?)$/;
/** The age of objects when the servers of the cases have run for minutes, as on a busy machine. */
const MINUTES = /^\d+m(?:\d+s)?$/;
const MOMENT = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/;

/** An answer without what differs from run to run. */
export function stable(value: Json): Json {
  if (Array.isArray(value)) return value.map(stable);
  if (typeof value === 'string') return MOMENT.test(value) ? '<moment>' : withoutUids(value);
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value['columnDefinitions']) && Array.isArray(value['rows'])) {
    const age = value['columnDefinitions'].findIndex((column) => isRecord(column) && column['name'] === 'Age');
    return stableFields({ ...value, rows: value['rows'].map((row) => withoutMinutes(row, age)) });
  }
  return stableFields(value);
}

function withoutMinutes(row: Json, age: number): Json {
  if (!isRecord(row) || !Array.isArray(row['cells'])) return row;
  const isAge = (cell: Json, column: number): boolean =>
    column === age && typeof cell === 'string' && MINUTES.test(cell);
  return { ...row, cells: row['cells'].map((cell, column) => (isAge(cell, column) ? '<age>' : cell)) };
}

function stableFields(value: JsonObject): Json {
  // Columns of a table are described in our own words.
  const isColumn = 'priority' in value && 'format' in value && 'description' in value;
  if ('cells' in value && Array.isArray(value['cells']))
    return { ...(stable({ ...value, cells: null }) as JsonObject), cells: value['cells'].map(withoutAge) };
  const entries = Object.entries(value).filter(
    ([name, inner]) =>
      (!UNSTABLE.has(name) || (name === 'continue' && inner === '')) &&
      !(isColumn && name === 'description') &&
      !(name === 'extra' && isCredential(inner)),
  );
  return Object.fromEntries(entries.map(([name, inner]) => [name, stable(inner ?? null)]));
}

/** The certificate by which the cases come; the recorded server knew them by a token. */
const isCredential = (extra: Json | undefined): boolean =>
  isRecord(extra ?? null) && Object.keys(extra ?? {}).join() === 'authentication.kubernetes.io/credential-id';

const withoutAge = (cell: Json): Json => (typeof cell === 'string' && AGE.test(cell) ? '<age>' : stable(cell));

/** Paths whose values differ, with the value found; null for what is missing. */
export function differences(wanted: Json, found: Json, path = ''): Record<string, Json> {
  if (isDeepStrictEqual(wanted, found)) return {};
  const bothObjects = isRecord(wanted) && isRecord(found);
  const bothLists = Array.isArray(wanted) && Array.isArray(found) && wanted.length === found.length;
  if (!bothObjects && !bothLists) return { [path]: found };
  const result: Record<string, Json> = {};
  const [a, b] = [wanted as Record<string, Json>, found as Record<string, Json>];
  for (const name of new Set([...Object.keys(a), ...Object.keys(b)])) {
    const at = bothLists ? `${path}[${name}]` : path === '' ? name : `${path}.${name}`;
    if (b[name] === undefined) result[at] = null;
    else if (a[name] === undefined) result[at] = b[name];
    else Object.assign(result, differences(a[name], b[name], at));
  }
  return result;
}

const isRecord = (value: Json): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
