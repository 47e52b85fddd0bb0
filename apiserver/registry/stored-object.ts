import { isMislabelledCrd } from '../api/stored-versions/apiextensions.ts';
import { olderVersionsOf } from '../api/stored-versions/older-versions.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import { decodeTyped, TypeMismatch } from '../scheme/decode-typed.ts';
import { repairMetadata } from '../scheme/embedded.ts';
import { decodeEnvelope, isEnvelope } from '../scheme/envelope.ts';
import { readJson } from '../scheme/exact-json.ts';
import { isObject, type Json, type KubeObject } from '../scheme/json.ts';
import { findProperty, skipValue, startsWithAt } from '../scheme/json-bytes.ts';
import { objectMeta } from '../scheme/meta-v1.ts';
import { ProtobufError } from '../scheme/protobuf-error.ts';
import { noteRawTexts } from '../scheme/raw-extension.ts';
import type { Schema } from '../scheme/schema.ts';
import { FROM_STORE, parseWithFieldSets } from '../scheme/shared-field-sets.ts';
import { unknownFields } from '../scheme/unknown-fields.ts';
import { UnreadableValue } from '../store/unreadable.ts';
import type { ResourceDefinition, StoredVersion } from './definition.ts';
import { LAST_TIME, metaOf } from './object-meta.ts';

/** A decoded value of the store. */
export interface StoredObject {
  /** A built-in kind is in its current storage version; a custom resource is in the version in which it was stored. */
  readonly object: KubeObject;
  /** Stored fields that this server does not know. Writing the object back would lose them. */
  readonly unknown: readonly string[];
}

/**
 * Decodes an object that Keelson or a kube-apiserver stored, in JSON or protobuf. `storage` is the definition of the
 * storage version. Errors: UnreadableValue.
 */
export function readStoredObject(storage: ResourceDefinition, value: Buffer): StoredObject {
  try {
    if (isEnvelope(value)) return readProtobuf(storage, value);
    const object = parseObject(storage, value);
    if (!storage.builtIn) return readCustom(storage, object);
    if (hasCurrentLayout(storage, value)) return { object, unknown: takeUnknown(object, storage.schema) };
    if (String(object.metadata?.deletionTimestamp).startsWith('+')) metaOf(object).deletionTimestamp = LAST_TIME;
    const apiVersion = isMislabelledCrd(object) ? 'apiextensions.k8s.io/v1beta1' : object.apiVersion;
    const version = storedVersion(storage, apiVersion, object.kind);
    const schema = version.schema ?? storage.schema;
    const unknown = unknownFields(object, schema);
    decodeTyped(object, schema, []);
    return { object: upgraded(storage, version, object), unknown };
  } catch (error) {
    if (error instanceof ProtobufError) throw new UnreadableValue(`invalid protobuf: ${error.message}`, 'damaged');
    if (!(error instanceof TypeMismatch)) throw error;
    const field = /Go struct field (\S+)/.exec(error.message)?.[1];
    throw new UnreadableValue(`${field ?? 'a field'} has an invalid value`);
  }
}

/** Decodes an object that this server has encoded. */
export const readOwnObject = (storage: ResourceDefinition, value: Buffer): StoredObject => ({
  object: parseObject(storage, value),
  unknown: [],
});

/**
 * Reports whether a value is a built-in object as Keelson writes it today, which can be served without decoding. The
 * JSON of a kube-apiserver never is: it ends with a line break.
 */
export const isCurrentForm = (storage: ResourceDefinition, value: Buffer): boolean =>
  hasCurrentLayout(storage, value) && skipValue(value, 0) === value.length;

/** Like `isCurrentForm`, for a value that is known to be complete JSON. */
export function hasCurrentLayout(storage: ResourceDefinition, value: Buffer): boolean {
  if (!storage.builtIn || !beginsAs(storage, value) || value.at(-1) !== CLOSE_OBJECT) return false;
  if (storage.kind === 'Pod') return !value.includes(EXPANDED_YEAR);
  if (storage.kind !== 'CustomResourceDefinition') return true;
  const spec = findProperty(value, 0, 'spec');
  return spec === undefined || findProperty(value, spec.start, 'version') === undefined;
}

/** Reports whether a value begins with the kind and apiVersion of a definition, as Keelson writes them. */
export const beginsAs = (storage: ResourceDefinition, value: Buffer): boolean =>
  startsWithAt(value, headOf(storage), 0);

const CLOSE_OBJECT = 0x7d;
/** Earlier releases stored a deletionTimestamp such as `+033715-…` after a long grace period. It is read as `LAST_TIME`. */
const EXPANDED_YEAR = Buffer.from('Timestamp":"+');
const heads = new WeakMap<ResourceDefinition, string>();

function headOf(storage: ResourceDefinition): string {
  let head = heads.get(storage);
  if (head === undefined) {
    head = `{"kind":"${storage.kind}","apiVersion":"${apiVersionOf(storage)}","metadata":{`;
    heads.set(storage, head);
  }
  return head;
}

function parseObject({ schema }: ResourceDefinition, value: Buffer): KubeObject {
  const text = value.toString('utf8');
  let parsed: Json;
  try {
    parsed = parseWithFieldSets(text, readJson, FROM_STORE);
  } catch {
    throw new UnreadableValue('the value is neither JSON nor protobuf', 'damaged');
  }
  if (!isObject(parsed) || !isObject(parsed['metadata']))
    throw new UnreadableValue('the value has no metadata', 'damaged');
  noteRawTexts(parsed, text, schema);
  return parsed;
}

function readProtobuf(storage: ResourceDefinition, value: Buffer): StoredObject {
  if (!storage.builtIn) throw new UnreadableValue('a custom resource is stored as protobuf');
  const unknown: string[] = [];
  const schemaOf = (apiVersion: string, kind: string) =>
    storedVersion(storage, apiVersion, kind).schema ?? storage.schema;
  const { object, apiVersion, kind } = decodeEnvelope(value, schemaOf, { unknown, isStored: true });
  return { object: upgraded(storage, storedVersion(storage, apiVersion, kind), object), unknown };
}

/** The CRD's schema decides which other fields a custom resource keeps, as it does in a kube-apiserver. */
function readCustom({ group }: ResourceDefinition, object: KubeObject): StoredObject {
  const { apiVersion, kind } = object;
  if (typeof kind !== 'string' || typeof apiVersion !== 'string' || !apiVersion.startsWith(`${group}/`))
    throw new UnreadableValue(`the value is not an object of the group ${group}`);
  const metadata = metaOf(object);
  const unknown = [...unknownFields(metadata, objectMeta), ...repairMetadata(metadata)];
  metadata.generation ||= 1;
  return { object, unknown: unknown.map((path) => `metadata.${path}`) };
}

/** Removes the unknown fields from a value and returns their paths. Errors: TypeMismatch. */
function takeUnknown(value: Json, schema: Schema): readonly string[] {
  const unknown = unknownFields(value, schema);
  if (unknown.length > 0) decodeTyped(value, schema, []);
  return unknown;
}

const CURRENT: StoredVersion = {};

/** A value without apiVersion or kind has those of its resource. Errors: UnreadableValue. */
function storedVersion(storage: ResourceDefinition, apiVersion?: Json, kind?: Json): StoredVersion {
  const foundVersion = String(apiVersion || apiVersionOf(storage));
  const foundKind = String(kind || storage.kind);
  if (foundKind !== storage.kind) throw new UnreadableValue(`the kind is ${quoted(foundKind)}, not "${storage.kind}"`);
  if (foundVersion === apiVersionOf(storage)) return CURRENT;
  const version = olderVersionsOf(storage).get(foundVersion);
  if (version === undefined) throw new UnreadableValue(`unknown version ${quoted(foundVersion)} of ${storage.kind}`);
  return version;
}

const quoted = (name: string): string => JSON.stringify(name.slice(0, 100));

function upgraded(storage: ResourceDefinition, version: StoredVersion, decoded: KubeObject): KubeObject {
  const object = version.upgrade?.(decoded) ?? decoded;
  object.apiVersion = apiVersionOf(storage);
  object.kind = storage.kind;
  // Drops the fields that the conversion left empty, and adds the fields that the current version always has.
  if (version !== CURRENT) decodeTyped(object, storage.schema, []);
  return object;
}
