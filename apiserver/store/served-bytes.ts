import { KINDS } from '../api/kinds.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import { writeJson } from '../scheme/exact-json.ts';
import type { JsonObject, KubeObject } from '../scheme/json.ts';
import { findProperty, type Span, skipValue, startsWithAt } from '../scheme/json-bytes.ts';
import { groupBy } from '../scheme/lists.ts';
import { rawPathsOf, writeWithRawTexts } from '../scheme/raw-extension.ts';
import { writeWithFieldSets } from '../scheme/shared-field-sets.ts';

/**
 * The two forms of an object in bytes. *Stored*: `{"kind":…,"apiVersion":…,"metadata":{…},…}` without a
 * resourceVersion. *Served*: the same with `"resourceVersion":"N",` spliced in as the first field of metadata. Both
 * have kind, apiVersion and metadata first, in this order.
 */

const METADATA = '"metadata":{';
const VERSION_FIELD = '"resourceVersion":"';

/** Encodes the stored form, which omits the resourceVersion. */
export function encodeStored(object: KubeObject): Buffer {
  const { kind, apiVersion, metadata, ...rest } = object;
  const { resourceVersion: _, selfLink: __, ...kept } = (metadata ?? {}) as JsonObject;
  return encode({ kind, apiVersion, metadata: kept, ...rest });
}

/** Returns the served form of a decoded object, which carries its resourceVersion. */
export function encodeServed(object: KubeObject): Buffer {
  const { kind, apiVersion, metadata, ...rest } = object;
  const { resourceVersion, ...kept } = (metadata ?? {}) as JsonObject;
  const version = resourceVersion === undefined ? {} : { resourceVersion };
  return encode({ kind, apiVersion, metadata: { ...version, ...kept }, ...rest });
}

const BUILT_IN = groupBy(KINDS, ({ kind }): unknown => kind);

function encode(object: JsonObject): Buffer {
  const raw = BUILT_IN.get(object['kind'])?.find(
    (one) => rawPathsOf(one.schema) !== undefined && apiVersionOf(one) === object['apiVersion'],
  );
  const paths = raw && rawPathsOf(raw.schema);
  const text = paths === undefined ? writeWithFieldSets(object) : writeWithRawTexts(object, paths);
  if (!/^\d/.test(Object.keys(object)[0] ?? '')) return Buffer.from(text);
  // JavaScript puts the keys that are integers first, and a custom object may have some.
  const { kind, apiVersion, metadata, ...rest } = object;
  return Buffer.from(`${writeJson({ kind, apiVersion, metadata }).slice(0, -1)},${writeJson(rest).slice(1)}`);
}

/** Converts stored bytes to served bytes. */
export function spliceResourceVersion(stored: Buffer, revision: number): Buffer {
  const at = metadataStart(stored) + 1;
  const empty = stored[at] === 0x7d;
  const field = `${VERSION_FIELD}${revision}"${empty ? '' : ','}`;
  const served = Buffer.allocUnsafe(stored.length + field.length);
  stored.copy(served, 0, 0, at);
  served.write(field, at, 'latin1');
  stored.copy(served, at + field.length, at);
  return served;
}

const partial = new WeakSet<Buffer>();

/** Records that served bytes lack fields of the stored value. */
export const markPartial = (served: Buffer): void => void partial.add(served);
export const isPartial = (served: Buffer): boolean => partial.has(served);

/** Replaces the resourceVersion in served bytes (a DELETED event carries the deletion's). */
export function replaceResourceVersion(served: Buffer, revision: number): Buffer {
  const at = metadataStart(served) + 1 + VERSION_FIELD.length;
  const end = served.indexOf(0x22, at);
  return Buffer.concat([served.subarray(0, at), Buffer.from(String(revision)), served.subarray(end)]);
}

/** Replaces the apiVersion in served bytes, for versions that are otherwise identical. */
export function replaceApiVersion(served: Buffer, apiVersion: string): Buffer {
  const span = findProperty(served, 0, 'apiVersion');
  if (span === undefined) return served;
  return Buffer.concat([
    served.subarray(0, span.start),
    Buffer.from(JSON.stringify(apiVersion)),
    served.subarray(span.end),
  ]);
}

/** Returns the offset after kind and apiVersion. An item of a typed list is `{` followed by the bytes from there on. */
export function bodyStart(served: Buffer): number {
  return metadataAt(served);
}

/** Returns the offset of the metadata object. */
export const metadataStart = (served: Buffer): number => metadataAt(served) + METADATA.length - 1;

/** Returns the whole metadata object. */
export function metadataSpan(served: Buffer): Span {
  const start = metadataStart(served);
  return { start, end: skipValue(served, start) };
}

/** Decodes only metadata.labels from the bytes. */
export function labelsIn(served: Buffer): Readonly<Record<string, string>> {
  const span = findProperty(served, metadataStart(served), 'labels');
  if (span === undefined || served[span.start] !== 0x7b) return NO_LABELS;
  return Object.freeze(JSON.parse(served.toString('utf8', span.start, span.end)) as Record<string, string>);
}
const NO_LABELS = Object.freeze({});

const KIND = '{"kind":"';
const API_VERSION = '","apiVersion":"';

/**
 * Returns the offset of `"metadata":{` in bytes that start with kind and apiVersion; -1 when they are laid out
 * otherwise.
 */
function metadataAt(bytes: Buffer): number {
  if (!startsWithAt(bytes, KIND, 0)) return -1;
  const kindEnd = skipValue(bytes, KIND.length - 1) - 1;
  if (!startsWithAt(bytes, API_VERSION, kindEnd)) return -1;
  const versionEnd = skipValue(bytes, kindEnd + API_VERSION.length - 1) - 1;
  return startsWithAt(bytes, METADATA, versionEnd + 2) ? versionEnd + 2 : -1;
}

const MANAGERS = ',"managedFields":';

/** Returns the JSON of a served object without managedFields. */
export const textWithoutManagers = (served: Buffer): string =>
  without(served, { start: 0, end: served.length }, managersIn(served));

/** Returns the JSON of a served object's metadata without managedFields. */
export function metadataWithoutManagers(served: Buffer): string {
  const managers = managersIn(served);
  // They are usually the last field, and then need not be scanned again.
  const isLast = managers !== undefined && served[managers.end] === 0x7d;
  return without(
    served,
    isLast ? { start: metadataStart(served), end: managers.end + 1 } : metadataSpan(served),
    managers,
  );
}

/** Includes the name and the comma before it. The field is never the first one, which is the resourceVersion. */
function managersIn(served: Buffer): Span | undefined {
  const value = findProperty(served, metadataStart(served), 'managedFields');
  return value && { start: value.start - MANAGERS.length, end: value.end };
}

const without = (bytes: Buffer, { start, end }: Span, gap: Span | undefined): string =>
  gap === undefined
    ? bytes.toString('utf8', start, end)
    : bytes.toString('utf8', start, gap.start) + bytes.toString('utf8', gap.end, end);
