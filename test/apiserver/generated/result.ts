import { isDeepStrictEqual } from 'node:util';
import { isArray, isObject, type Json, type JsonObject } from '../../../apiserver/scheme/json.ts';
import { differences, stable } from '../cases/outcome.ts';
import type { Answer } from '../kit/server.ts';

/** An answer without the values that differ from run to run. */
export interface Result {
  readonly code: number;
  readonly body: Json;
  readonly warnings: readonly string[];
}

/** The first aspect in which two results differ. Only the first three count against the agreement. */
export interface Difference {
  readonly aspect: 'code' | 'causes' | 'object' | 'warnings' | 'text';
  /** Equal for differences that probably have one cause. */
  readonly signature: string;
  readonly real: Json;
  readonly ours: Json;
}

export const isDisagreement = ({ aspect }: Difference): boolean => aspect !== 'warnings' && aspect !== 'text';

const UID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g;
const MOMENT = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;
const SERVICE_ADDRESS = /\b10\.96\.\d+\.\d+/g;
const NODE_PORT = /\b3[0-2]\d{3}\b/g;
const DAY_MS = 86_400_000;

export function resultOf({ code, body, warnings = [] }: Answer): Result {
  let text = JSON.stringify(body?.kind === 'Table' ? stable(body) : withoutServerState(body))
    .replace(UID, '<uid>')
    .replace(MOMENT, (moment) => (Math.abs(Date.parse(moment) - Date.now()) < DAY_MS ? '<now>' : moment));
  if (/"kind":"(Service|Table)"/.test(text))
    text = text.replace(SERVICE_ADDRESS, '<address>').replace(NODE_PORT, '30000');
  return { code, body: JSON.parse(text), warnings: warnings.toSorted() };
}

/** Kinds whose status is written by a controller inside the server, at a moment of its own. */
export const SELF_REPORTING = ['APIService', 'CustomResourceDefinition', 'FlowSchema'];

function withoutServerState(body: Json): Json {
  if (!isObject(body) || !isObject(body['metadata']) || body['kind'] === 'Status') return body;
  const { resourceVersion: _, managedFields, ...metadata } = body['metadata'];
  const object: JsonObject = { ...body, metadata };
  const reportsItself = SELF_REPORTING.includes(String(body['kind']));
  if (reportsItself || body['kind'] === 'TokenRequest') delete object['status'];
  // Entries are ordered by their time in seconds, so they are compared by manager.
  for (const entry of isArray(managedFields) ? managedFields.filter(isObject) : []) {
    const { manager, operation, subresource = '' } = entry;
    if (!reportsItself || subresource === '') metadata[`managedFields ${manager} ${operation} ${subresource}`] = entry;
  }
  const { name, generateName } = metadata;
  if (typeof generateName === 'string' && String(name).startsWith(generateName.slice(0, 58)))
    metadata['name'] = '<generated>';
  // The default audience is each server's own address.
  if (
    body['kind'] === 'TokenRequest' &&
    isObject(body['spec']) &&
    String(body['spec']['audiences']).startsWith('https://')
  )
    object['spec'] = { ...body['spec'], audiences: [] };
  // The two servers know the administrator by different credentials.
  if (body['kind'] === 'CertificateSigningRequest' && isObject(body['spec']))
    object['spec'] = { ...body['spec'], uid: '', extra: {} };
  return object;
}

export function differenceOf(real: Result, ours: Result): Difference | undefined {
  if (real.code !== ours.code) {
    const why = [real, ours].map((one) =>
      one.code < 400 ? '' : (causesOf(one, 'reason')[0] ?? messageOf(one).slice(-40)),
    );
    return difference('code', `${real.code} ${why[0]} / ${ours.code} ${why[1]}`, messageOf(real), messageOf(ours));
  }
  if (real.code < 400 && !isDeepStrictEqual(real.body, ours.body)) {
    const [inReal, inOurs] = [differences(ours.body, real.body), differences(real.body, ours.body)];
    return difference('object', Object.keys(inReal)[0] ?? '', inReal, inOurs);
  }
  return (
    listDifference('causes', causesOf(real, 'reason'), causesOf(ours, 'reason'), [real, ours]) ??
    listDifference('warnings', real.warnings, ours.warnings) ??
    listDifference('text', textsOf(real), textsOf(ours))
  );
}

function listDifference(
  aspect: Difference['aspect'],
  real: readonly string[],
  ours: readonly string[],
  shown?: readonly [Result, Result],
): Difference | undefined {
  const [missing, extra] = [without(real, ours), without(ours, real)];
  if (missing.length + extra.length === 0) return undefined;
  const signature = missing.length > 0 ? `missing ${missing[0]}` : `extra ${extra[0]}`;
  const [a, b] = shown?.map(textsOf) ?? [];
  return a && b
    ? difference(aspect, signature, without(a, b), without(b, a))
    : difference(aspect, signature, missing, extra);
}

/** Returns the items of `all` that remain when each item of `others` cancels one. */
function without(all: readonly string[], others: readonly string[]): string[] {
  const rest = [...all];
  for (const other of others) if (rest.includes(other)) rest.splice(rest.indexOf(other), 1);
  return rest;
}

function difference(aspect: Difference['aspect'], signature: string, real: Json, ours: Json): Difference {
  const general = signature
    .replace(/\[[^\]]*\]|\{[^}]*\}|"[^"]*"/g, '')
    .replace(/(f:)?(spec\.(f:)?(jobT|t)emplate\.(f:)?)+/g, '')
    .slice(0, 110);
  return { aspect, signature: general, real, ours };
}

function causesOf({ code, body }: Result, part: 'reason' | 'message'): readonly string[] {
  const details = code >= 400 && isObject(body) ? body['details'] : undefined;
  const causes = isObject(details) && isArray(details['causes']) ? details['causes'].filter(isObject) : [];
  return causes.map((cause) => `${cause['field'] ?? ''}: ${cause[part] ?? ''}`);
}

const messageOf = ({ code, body }: Result): string =>
  code < 400 ? 'accepted' : String(isObject(body) ? body['message'] : body);

function textsOf(result: Result): readonly string[] {
  const causes = causesOf(result, 'message');
  return causes.length > 0 ? causes : [messageOf(result)];
}
