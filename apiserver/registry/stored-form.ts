import type { CachedObject } from '../cache/types.ts';
import { wholeBytes } from '../cache/whole-objects.ts';
import { apiVersionOf, applySchemaDefaults } from '../scheme/decode.ts';
import { applyDefaults, copyJson, dropNulls } from '../scheme/defaults.ts';
import { repairEmbedded } from '../scheme/embedded.ts';
import { envelopeAround } from '../scheme/envelope.ts';
import { readJson } from '../scheme/exact-json.ts';
import type { KubeObject } from '../scheme/json.ts';
import { findProperty } from '../scheme/json-bytes.ts';
import { transcode } from '../scheme/protobuf-transcode.ts';
import { prune } from '../scheme/prune.ts';
import { withConversions } from '../scheme/remote-conversion.ts';
import type { Schema } from '../scheme/schema.ts';
import {
  encodeServed,
  encodeStored,
  markPartial,
  replaceApiVersion,
  spliceResourceVersion,
} from '../store/served-bytes.ts';
import type { ResourceDefinition } from './definition.ts';
import { metaOf } from './object-meta.ts';
import { isCurrentForm, readOwnObject, readStoredObject, type StoredObject } from './stored-object.ts';

/** Conversions between stored values and the versions of a resource. */

/** Returns the apiVersion objects are stored under. */
export const storedApiVersion = (definition: ResourceDefinition): string =>
  apiVersionOf({ group: definition.storageGroup ?? definition.group, version: definition.storageVersion });

/** Returns the apiVersion of the bytes in the watch cache of a resource. */
const cachedApiVersion = (definition: ResourceDefinition): string =>
  definition.converter === undefined ? storedApiVersion(definition) : apiVersionOf(definition);

/**
 * Converts stored bytes to served bytes in the storage version. A built-in object in Keelson's own form is only
 * spliced, unless it may be incomplete. A custom resource is pruned and defaulted again, because its schema may have
 * changed since it was written. `storage` is the definition of the storage version. `onPruned` is called if the object
 * loses a field. Errors: UnreadableValue.
 */
export function servedBytes(
  storage: ResourceDefinition,
  value: Buffer,
  revision: number,
  onPruned?: () => void,
): Buffer {
  const { completeStored, hasNewDefaults } = storage.strategy;
  if (completeStored === undefined && !hasNewDefaults && isCurrentForm(storage, value))
    return spliceResourceVersion(value, revision);
  const { object, unknown } = readInVersion(storage, storage, { value }, onPruned);
  const served = spliceResourceVersion(encodeStored(object), revision);
  if (unknown.length > 0) markPartial(served);
  return served;
}

/** A value of the store, or of the watch cache, where it has its defaults already. */
interface Encoded {
  readonly value: Buffer;
  readonly isOwn?: boolean;
  readonly isCached?: boolean;
}

function readInVersion(
  definition: ResourceDefinition,
  storage: ResourceDefinition,
  { value, isOwn, isCached }: Encoded,
  onPruned?: () => void,
): StoredObject {
  const { object: stored, unknown } = isOwn ? readOwnObject(storage, value) : readStoredObject(storage, value);
  const { builtIn, versionSchemas } = definition;
  const schema = versionSchemas === undefined ? storage.schema : versionSchemas.get(stored.apiVersion ?? '');
  if (!builtIn && !isCached && schema !== undefined) refreshCustom(stored, schema, onPruned);
  if (!builtIn && stored.apiVersion === apiVersionOf(definition)) return { object: stored, unknown };
  const object = toVersion(definition, stored, apiVersionOf(definition));
  // A version that the CRD no longer lists has no schema that would allow pruning its fields.
  const pruned = schema === undefined ? prune(object, definition.schema) : [];
  if (pruned.length > 0) onPruned?.();
  return { object: present(definition, object), unknown: pruned.length === 0 ? unknown : [...unknown, ...pruned] };
}

/** Brings a custom resource up to the present schema of the version in which it is stored. Mutates and returns it. */
function refreshCustom(object: KubeObject, schema: Schema, onPruned?: () => void): KubeObject {
  if (prune(object, schema).length > 0) onPruned?.();
  applySchemaDefaults(object, { schema, builtIn: false });
  repairEmbedded(object, schema);
  return object;
}

/**
 * Finishes a stored object that has been converted to `definition`'s version. A custom resource does not get the defaults
 * of that version. Mutates and returns the object.
 */
function present(definition: ResourceDefinition, object: KubeObject): KubeObject {
  if (definition.builtIn) {
    applyAllDefaults(definition, object);
    definition.strategy.completeStored?.(object);
  } else {
    prune(object, definition.schema);
    dropNulls(object, definition.schema);
  }
  return object;
}

/** Applies the schema's defaults, then the strategy's. Mutates and returns the object. */
export function applyAllDefaults(
  definition: ResourceDefinition,
  object: KubeObject,
  { isApplied = false }: { readonly isApplied?: boolean } = {},
): KubeObject {
  if (isApplied) applyDefaults(object, definition.schema);
  else applySchemaDefaults(object, definition);
  if (!definition.builtIn) repairEmbedded(object, definition.schema);
  definition.strategy.defaults?.(object);
  return object;
}

/**
 * Returns a stored value as an object of `definition`'s version, with its resourceVersion. The caller owns it. `storage`
 * is the definition of the storage version. Errors: UnreadableValue.
 */
export function decodeStored(
  definition: ResourceDefinition,
  storage: ResourceDefinition,
  encoded: Encoded & { readonly revision: number },
): StoredObject {
  const stored = readInVersion(definition, storage, encoded);
  metaOf(stored.object).resourceVersion = String(encoded.revision);
  return stored;
}

/**
 * Decodes a stored value without a conversion webhook and without pruning: a built-in object as it is served, and a
 * custom resource as it is stored. Errors: UnreadableValue.
 */
export function decodeUnconverted(storage: ResourceDefinition, value: Buffer): StoredObject {
  const stored = readStoredObject(storage, value);
  if (storage.builtIn && !isCurrentForm(storage, value)) present(storage, stored.object);
  return stored;
}

/** Decodes a stored object for a caller that does not write it back. */
export const objectFromStore = (
  definition: ResourceDefinition,
  storage: ResourceDefinition,
  value: Buffer,
  revision: number,
): KubeObject => decodeStored(definition, storage, { value, revision }).object;

/** Returns the bytes to store of an object in `definition`'s version, which is not changed. */
export function bytesForStore(definition: ResourceDefinition, object: KubeObject): Buffer {
  const stored = storedApiVersion(definition);
  if (stored === apiVersionOf(definition)) return encodeStored(object);
  const converted = toVersion(definition, copyJson(object), stored);
  const schema = definition.versionSchemas?.get(stored);
  if (schema !== undefined) prune(converted, schema);
  return encodeStored(converted);
}

/**
 * Converts the result of `bytesForStore` to protobuf, which neither escapes text nor encodes bytes in base64. Returns
 * undefined for a custom resource. `storage` is the definition of the storage version.
 */
export function compactBytes(storage: ResourceDefinition, json: Buffer): Buffer | undefined {
  if (!storage.builtIn) return undefined;
  const type = { apiVersion: apiVersionOf(storage), kind: storage.kind };
  return Buffer.concat(envelopeAround(type, [transcode(json, storage.schema)]));
}

/**
 * Returns false for a custom resource that was stored before its storage version changed. Any update then rewrites it,
 * even a no-op.
 */
export function isInStorageVersion(definition: ResourceDefinition, value: Buffer): boolean {
  if (definition.builtIn) return true;
  const span = findProperty(value, 0, 'apiVersion');
  return span !== undefined && value.toString('utf8', span.start + 1, span.end - 1) === storedApiVersion(definition);
}

/**
 * Returns the response to a write in `definition`'s version: the object as it will be read, with the fields that the
 * schema of the storage version drops and adds.
 */
export async function asRead(
  definition: ResourceDefinition,
  storage: ResourceDefinition,
  object: KubeObject,
): Promise<KubeObject> {
  if (definition.builtIn || storage.version === definition.version) return object;
  return withConversions(() => {
    const stored = refreshCustom(toVersion(storage, copyJson(object), apiVersionOf(storage)), storage.schema);
    return present(definition, toVersion(definition, stored, apiVersionOf(definition)));
  });
}

const written = new WeakMap<KubeObject, { readonly stored: Buffer; readonly revision: number }>();

/**
 * Records the bytes that an object in `definition`'s version was stored as, so that the response need not encode it
 * again.
 */
export function rememberWritten(
  definition: ResourceDefinition,
  object: KubeObject,
  stored: Buffer,
  revision: number,
): void {
  if (storedApiVersion(definition) === apiVersionOf(definition)) written.set(object, { stored, revision });
}

/** Returns the served form of an object of a request, which carries its resourceVersion. */
export function servedForm(object: KubeObject): Buffer {
  const known = written.get(object);
  return known === undefined ? encodeServed(object) : spliceResourceVersion(known.stored, known.revision);
}

/** Converts the object to another version of its resource. Mutates and returns it. */
export function toVersion(definition: ResourceDefinition, object: KubeObject, apiVersion: string): KubeObject {
  if (object.apiVersion === apiVersion) return object;
  const version = apiVersion.slice(apiVersion.indexOf('/') + 1);
  const converted = definition.convert === undefined ? object : definition.convert(object, version);
  converted.apiVersion = apiVersion;
  return converted;
}

const converted = new WeakMap<CachedObject, Map<string, Buffer>>();

/** Reports whether the watch cache holds objects in `definition`'s version. */
export const isCachedVersion = (definition: ResourceDefinition): boolean =>
  cachedApiVersion(definition) === apiVersionOf(definition);

/** Returns the bytes of a cached object in `definition`'s version, computed once per object and version. */
export function bytesInVersion(definition: ResourceDefinition, cached: CachedObject): Buffer {
  if (isCachedVersion(definition)) return wholeBytes(cached);
  const wanted = apiVersionOf(definition);
  let forms = converted.get(cached);
  if (forms === undefined) converted.set(cached, (forms = new Map()));
  let bytes = forms.get(wanted);
  if (bytes === undefined) forms.set(wanted, (bytes = convertBytes(definition, wholeBytes(cached), wanted)));
  return bytes;
}

/** Converts served bytes of the storage version to served bytes of `definition`'s version. */
export function convertBytes(
  definition: ResourceDefinition,
  served: Buffer,
  wanted = apiVersionOf(definition),
): Buffer {
  if (cachedApiVersion(definition) === wanted) return served;
  if (definition.builtIn && definition.convert === undefined) return replaceApiVersion(served, wanted);
  const object = readJson(served.toString('utf8')) as KubeObject;
  return encodeServed(present(definition, toVersion(definition, object, wanted)));
}

/** Returns the decoded form of a cached object in `definition`'s version. Frozen if it is the storage version. */
export function objectInVersion(definition: ResourceDefinition, cached: CachedObject): KubeObject {
  if (cachedApiVersion(definition) === apiVersionOf(definition)) return cached.object();
  return readJson(bytesInVersion(definition, cached).toString('utf8')) as KubeObject;
}
