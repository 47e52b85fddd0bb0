import { utf8Text } from '../../base/bytes.ts';
import { ApiError, badRequest, fieldInvalid, invalid } from '../errors.ts';
import { decodeTyped, TypeMismatch } from './decode-typed.ts';
import { applyDefaults, dropNulls } from './defaults.ts';
import { decodeEmbedded } from './embedded.ts';
import { decodeEnvelope, isEnvelope } from './envelope.ts';
import { isArray, isObject, type Json, type JsonObject, jsonTypeOf, type KubeObject, textAt } from './json.ts';
import type { Source } from './json-source.ts';
import { checkJsonValues, type ParsedText, parseJson, TextError } from './json-text.ts';
import { isKnownKind } from './known-kinds.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { objectMeta } from './meta-v1.ts';
import { ProtobufError } from './protobuf-error.ts';
import { prune } from './prune.ts';
import { noteRawTexts, rawPathsOf } from './raw-extension.ts';
import type { Schema } from './schema.ts';
import { parseWithFieldSets } from './shared-field-sets.ts';
import type { Steps } from './steps.ts';
import { checkIntegers, mergeDuplicates, rootPlace } from './typed-source.ts';
import { fillUnset } from './unset.ts';
import { parseYamlBody, yamlText } from './yaml-text.ts';

export type MediaType = 'json' | 'yaml' | 'protobuf';
export type FieldValidation = 'Ignore' | 'Warn' | 'Strict';

/** The kind that a body must have. A ResourceDefinition satisfies this interface. */
export interface WantedKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly schema: Schema;
  readonly builtIn: boolean;
  /** Other versions (`policy/v1beta1`) of the same shape that a body may use. */
  readonly otherVersions?: readonly string[];
}

/** A body decoded as the expected kind. `faults`: `unknown field "spec.x"`, `duplicate field "a.b"`. */
export interface Decoded {
  readonly object: KubeObject;
  readonly faults: readonly string[];
}

/**
 * Reads a body: parses it, checks apiVersion and kind (which a built-in kind may omit), drops unknown fields and
 * normalizes nulls. Does not apply defaults. Errors: ApiError 400 with kube-apiserver's messages; TooManyValues.
 */
export function* decodeBody(
  bytes: Uint8Array,
  mediaType: MediaType,
  wanted: WantedKind,
  maxValues: number = SCHEME_LIMITS.maxValues,
): Steps<Decoded> {
  if (mediaType === 'protobuf') return { object: decodeProtobufBody(bytes, wanted, maxValues), faults: [] };
  const parsed = yield* parseBody(bytes, mediaType, wanted.kind, maxValues);
  yield;
  // Go decodes `null` as an object without fields.
  const decoded =
    wanted.builtIn && parsed.source !== undefined
      ? yield* conformSource(parsed, parsed.source, wanted)
      : conform(parsed.value ?? {}, wanted, { faults: parsed.faults, sortsUnknown: mediaType === 'yaml' });
  if (mediaType === 'json' && rawPathsOf(wanted.schema) !== undefined)
    noteRawTexts(decoded.object, utf8Text(bytes), wanted.schema);
  return decoded;
}

/** Decodes a built-in kind from JSON that repeats names or has numbers with fractions. */
function* conformSource(parsed: ParsedText, source: Source, wanted: WantedKind): Steps<Decoded> {
  yield;
  const faults: string[] = [];
  const value = parsed.hasDuplicates === true ? mergeDuplicates(source, wanted.schema, faults) : parsed.value;
  yield;
  const decoded = conform(value, wanted, { faults });
  try {
    checkIntegers(source, rootPlace(wanted.schema));
  } catch (error) {
    throw error instanceof TypeMismatch ? cannotBeHandled(wanted, error.message) : error;
  }
  return decoded;
}

/** Clients send back the field sets that they were given. */
const BODY = { objectOf: ({ value }: ParsedText): Json => value, learns: false } as const;

/** Parses JSON or YAML, and returns the value and its duplicate names. Errors: ApiError 400; TooManyValues. */
export function* parseBody(
  bytes: Uint8Array,
  mediaType: 'json' | 'yaml',
  kind: string,
  maxValues: number = SCHEME_LIMITS.maxValues,
): Steps<ParsedText> {
  try {
    if (mediaType === 'yaml') return yield* parseYamlBody(yamlText(bytes), maxValues);
    const text = utf8Text(bytes);
    checkJsonValues(text, maxValues);
    const parsed = parseWithFieldSets(text, parseJson, BODY);
    if (parsed.hasDuplicates !== true) return parsed;
    yield;
    // With repeated names the value is built again from the source, which must then have the field sets too.
    return parseJson(text);
  } catch (error) {
    if (error instanceof TextError) {
      throw badRequest(
        `the object provided is unrecognized (must be of type ${kind}): couldn't get version/kind; json parse error: ${error.message}`,
      );
    }
    throw error;
  }
}

export interface ConformOptions {
  /** Faults that were found earlier. */
  readonly faults?: readonly string[];
  /** The object that was patched. The parts that the patch did not change are already decoded. */
  readonly known?: KubeObject;
  /** Reports unknown fields in the order of their names, as kube-apiserver does after it has read YAML or a patch. */
  readonly sortsUnknown?: boolean;
  /** The value comes from a strategic merge or an apply, for which kube-apiserver has other messages. */
  readonly isUnstructured?: boolean;
}

/**
 * Like `decodeBody`, for a value that is already parsed (the result of a patch). Takes ownership of it and mutates it.
 */
export function conform(value: Json, wanted: WantedKind, options: ConformOptions = {}): Decoded {
  const { faults = [], known, sortsUnknown = false, isUnstructured = false } = options;
  const object = withKind(value, wanted);
  const found: string[] = [];
  keepReset(object);
  try {
    if (wanted.builtIn) decodeTyped(object, wanted.schema, found, known);
    else conformCustom(object, wanted.schema, found);
  } catch (error) {
    if (!(error instanceof TypeMismatch)) throw error;
    throw cannotBeHandled(wanted, isUnstructured && wanted.builtIn ? error.unstructuredMessage : error.message);
  }
  return { object, faults: [...faults, ...(sortsUnknown && wanted.builtIn ? found.sort() : found)] };
}

/** An empty managedFields list resets the managers. Decoding would drop it, so it becomes the equivalent `[{}]`. */
function keepReset({ metadata }: KubeObject): void {
  const managers = isObject(metadata) ? metadata['managedFields'] : undefined;
  if (metadata !== undefined && isArray(managers) && managers.length === 0) metadata['managedFields'] = [{}];
}

/**
 * Applies a request's fieldValidation to the faults that were found. Errors: ApiError 400 `strict decoding error: …`
 * with Strict.
 */
export function applyFieldValidation(
  decoded: Decoded,
  fieldValidation: FieldValidation,
  wanted: WantedKind,
  warn: (text: string) => void,
): KubeObject {
  if (decoded.faults.length > 0 && fieldValidation === 'Strict') {
    throw cannotBeHandled(wanted, `strict decoding error: ${decoded.faults.join(', ')}`);
  }
  if (fieldValidation === 'Warn') for (const text of warningsOf(decoded.faults)) warn(text);
  return decoded.object;
}

/** The repeated keys of a YAML document are one fault, but a warning each. */
export const warningsOf = (faults: readonly string[]): readonly string[] =>
  faults.flatMap((fault) => (fault.startsWith('yaml: unmarshal errors:') ? fault.split('\n  ').slice(1) : [fault]));

/** Returns the message of a decoding error without the surrounding text about the request body. */
export const decodingCause = ({ message }: Error): string =>
  message.replace(/^(?:the object provided is unrecognized \(.*?\)|.*? cannot be handled as a \w+): /, '');

/** Parses the query parameter. Errors: ApiError 422 for an unknown value, as in kube-apiserver. */
export function fieldValidationOf(parameter: string | null): FieldValidation {
  if (parameter === null || parameter === '') return 'Warn';
  if (parameter === 'Ignore' || parameter === 'Warn' || parameter === 'Strict') return parameter;
  const message = `Unsupported value: "${parameter}": supported values: "Ignore", "Strict", "Warn"`;
  throw new ApiError(422, 'Invalid', `CreateOptions.meta.k8s.io "" is invalid: fieldValidation: ${message}`, {
    group: 'meta.k8s.io',
    kind: 'CreateOptions',
    causes: [{ reason: 'FieldValueNotSupported', message, field: 'fieldValidation' }],
  });
}

/**
 * Applies the schema's defaults, in place, to an object from a request, the server itself or the store. A built-in
 * object then has every part that its type promises, such as `spec` and `status`, which earlier versions did not always
 * store. `strategy.defaults` runs afterwards.
 */
export function applySchemaDefaults(object: KubeObject, wanted: Pick<WantedKind, 'schema' | 'builtIn'>): void {
  if (wanted.builtIn) fillUnset(object, wanted.schema);
  else dropNulls(object, wanted.schema);
  applyDefaults(object, wanted.schema);
}

/** `<Kind> in version "v1" cannot be handled as a <Kind>: …` */
export function cannotBeHandled(wanted: WantedKind, why: string, found: string = wanted.kind): ApiError {
  return badRequest(`${found} in version "${wanted.version}" cannot be handled as a ${wanted.kind}: ${why}`);
}

export const apiVersionOf = (kind: Pick<WantedKind, 'group' | 'version'>): string =>
  kind.group === '' ? kind.version : `${kind.group}/${kind.version}`;

function withKind(value: Json, wanted: WantedKind): KubeObject {
  if (!isObject(value)) {
    throw badRequest(
      `the object provided is unrecognized (must be of type ${wanted.kind}): couldn't get version/kind; json parse error: json: cannot unmarshal ${jsonTypeOf(value)} into Go value of type struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }`,
    );
  }
  const apiVersion = apiVersionOf(wanted);
  const object = value as KubeObject;
  if (!wanted.builtIn && !object.kind)
    throw badRequest(`the object provided is unrecognized (must be of type ${wanted.kind}): Object 'Kind' is missing`);
  for (const field of ['apiVersion', 'kind'] as const) {
    const found: Json | undefined = object[field];
    if (found === undefined || found === null || found === '')
      object[field] = wanted.builtIn ? { apiVersion, kind: wanted.kind }[field] : '';
    else if (typeof found !== 'string') {
      throw badRequest(
        `the object provided is unrecognized (must be of type ${wanted.kind}): couldn't get version/kind; json parse error: json: cannot unmarshal ${jsonTypeOf(found)} into Go struct field .${field} of type string`,
      );
    }
  }
  // Programs that join a group and a version write the core group this way.
  if (object.apiVersion === '/v1') object.apiVersion = 'v1';
  const found = object.apiVersion ?? '';
  if (wanted.builtIn && isKnownKind(apiVersion, wanted.kind) && !isKnownKind(found, object.kind ?? '')) {
    const version = found.slice(found.indexOf('/') + 1);
    const where = 'in scheme "pkg/api/legacyscheme/scheme.go:30"';
    const why = `no kind ${JSON.stringify(object.kind)} is registered for version ${JSON.stringify(found)} ${where}`;
    throw cannotBeHandled({ ...wanted, version }, why, object.kind);
  }
  const isOther = wanted.otherVersions?.includes(found) === true && object.kind === wanted.kind;
  if (isOther) object.apiVersion = apiVersion;
  // If any version is accepted, the body is converted and only its kind can be wrong.
  if (object.apiVersion !== apiVersion && wanted.otherVersions === undefined) {
    throw badRequest(
      `the API version in the data (${object.apiVersion}) does not match the expected API version (${apiVersion})`,
    );
  }
  if (object.kind !== wanted.kind && !wanted.builtIn) {
    const cause = fieldInvalid('kind', object.kind, `must be ${wanted.kind}`);
    throw invalid({ group: wanted.group, kind: object.kind ?? '' }, textAt(object, 'metadata', 'name'), [cause]);
  }
  if (object.kind !== wanted.kind) {
    const converting = `converting (${wanted.version}.${object.kind}) to (${wanted.group.split('.')[0] || 'core'}.${wanted.kind}): unknown conversion`;
    throw cannotBeHandled(wanted, converting, object.kind);
  }
  return object;
}

/** Decodes a custom resource: its metadata by the common shape, the rest by the CRD's schema. */
function conformCustom(object: JsonObject, schema: Schema, faults: string[]): void {
  const metadata = object['metadata'];
  if (metadata === null) delete object['metadata'];
  else if (metadata !== undefined) decodeMetadata(metadata, faults);
  for (const path of prune(object, schema)) faults.push(`unknown field "${path}"`);
  decodeEmbedded(object, schema, faults);
}

function decodeMetadata(metadata: Json, faults: string[]): void {
  const found: string[] = [];
  decodeTyped(metadata, objectMeta, found);
  for (const fault of found) faults.push(fault.replace('unknown field "', 'unknown field "metadata.'));
}

function decodeProtobufBody(bytes: Uint8Array, wanted: WantedKind, maxValues: number): KubeObject {
  if (!isEnvelope(bytes)) {
    throw badRequest(
      `the object provided is unrecognized (must be of type ${wanted.kind}): provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]`,
    );
  }
  try {
    // A wrong kind is reported before the content is decoded as the expected kind.
    const { object, apiVersion, kind } = decodeEnvelope(
      bytes,
      (apiVersion, kind) => {
        withKind({ apiVersion, kind }, wanted);
        return wanted.schema;
      },
      { maxValues },
    );
    object.apiVersion = apiVersion;
    object.kind = kind;
    return withKind(object, wanted);
  } catch (error) {
    if (error instanceof ProtobufError) throw cannotBeHandled(wanted, error.message);
    throw error;
  }
}
