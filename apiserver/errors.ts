import { counted } from '../base/counted.ts';
import { writeJson } from './scheme/exact-json.ts';
import type { JsonObject } from './scheme/json.ts';
import { countWork } from './scheme/work.ts';

/**
 * The machine-readable reasons of a Status (Kubernetes meta/v1 StatusReason). '' is what an unclassified server error
 * carries.
 */
export type StatusReason =
  | ''
  | 'BadRequest'
  | 'Unauthorized'
  | 'Forbidden'
  | 'NotFound'
  | 'MethodNotAllowed'
  | 'NotAcceptable'
  | 'UnsupportedMediaType'
  | 'AlreadyExists'
  | 'Conflict'
  | 'Gone'
  | 'Expired'
  | 'RequestEntityTooLarge'
  | 'Invalid'
  | 'TooManyRequests'
  | 'InternalError'
  | 'ServerTimeout'
  | 'ServiceUnavailable'
  | 'Timeout';

export interface StatusCause {
  readonly reason?: string;
  readonly message?: string;
  readonly field?: string;
}

export interface StatusDetails {
  readonly name?: string;
  readonly group?: string;
  /** The *resource* (plural) for most errors, the kind for Invalid, as in kube-apiserver. */
  readonly kind?: string;
  readonly uid?: string;
  readonly causes?: readonly StatusCause[];
  readonly retryAfterSeconds?: number;
}

/** A resource as Status messages name it: `deployments.apps "x"`. */
export interface GroupResource {
  readonly group: string;
  readonly resource: string;
}

/** An error that a client sees as a Status; the only error that handlers, registry and admission throw on purpose. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly code: number;
  readonly reason: StatusReason;
  readonly details: StatusDetails | undefined;
  /** For an expired continue token, a replacement token, which the Status carries in its metadata. */
  readonly listContinue: string | undefined;
  /** Identifies a condition that `reason` does not, for code in this process. It is not part of the Status. */
  declare tag?:
    | 'denied'
    | 'store-full'
    | 'simulated-node'
    | 'patch-test-failed'
    | 'cache-unready'
    | 'deadline'
    | 'outdated'
    | 'permanent-object';
  constructor(code: number, reason: StatusReason, message: string, details?: StatusDetails, listContinue?: string) {
    super(message);
    this.listContinue = listContinue;
    this.code = code;
    this.reason = reason;
    this.details = details;
  }

  /** Sets the tag and returns this error. */
  tagged(tag: NonNullable<ApiError['tag']>): this {
    this.tag = tag;
    return this;
  }

  /** Returns the Status object of this error. */
  toStatus(): JsonObject {
    const status: JsonObject = {
      kind: 'Status',
      apiVersion: 'v1',
      metadata: this.listContinue === undefined ? {} : { continue: this.listContinue },
      status: 'Failure',
      message: this.message,
    };
    if (this.reason !== '') status['reason'] = this.reason;
    if (this.details !== undefined) status['details'] = { ...this.details } as JsonObject;
    status['code'] = this.code;
    return status;
  }
}

const qualified = (r: GroupResource): string => (r.group === '' ? r.resource : `${r.resource}.${r.group}`);
const detailsOf = (r: GroupResource, name: string): StatusDetails => ({
  ...(name === '' ? {} : { name }),
  ...(r.group === '' ? {} : { group: r.group }),
  kind: r.resource,
});

export const badRequest = (message: string): ApiError => new ApiError(400, 'BadRequest', message);
export const unauthorized = (): ApiError => new ApiError(401, 'Unauthorized', 'Unauthorized');
export const forbidden = (r: GroupResource, name: string, why: string): ApiError =>
  new ApiError(
    403,
    'Forbidden',
    `${qualified(r)}${name === '' ? '' : ` "${name}"`} is forbidden: ${why}`,
    detailsOf(r, name),
  );
export const notFound = (r: GroupResource, name: string): ApiError =>
  new ApiError(404, 'NotFound', `${qualified(r)} "${name}" not found`, detailsOf(r, name));
/** An unknown path or resource. */
export const noSuchPath = (): ApiError =>
  new ApiError(404, 'NotFound', 'the server could not find the requested resource', {});
export const methodNotAllowed = (): ApiError =>
  new ApiError(405, 'MethodNotAllowed', 'the server does not allow this method on the requested resource', {});
export const alreadyExists = (r: GroupResource, name: string): ApiError =>
  new ApiError(409, 'AlreadyExists', `${qualified(r)} "${name}" already exists`, detailsOf(r, name));
export const conflict = (r: GroupResource, name: string, why: string): ApiError =>
  new ApiError(
    409,
    'Conflict',
    `Operation cannot be fulfilled on ${qualified(r)} "${name}": ${why}`,
    detailsOf(r, name),
  );
export const expired = (message: string): ApiError => new ApiError(410, 'Expired', message);
export const tooLarge = (message: string): ApiError => new ApiError(413, 'RequestEntityTooLarge', message);
export const internalError = (message: string): ApiError =>
  new ApiError(500, 'InternalError', `Internal error occurred: ${message}`, { causes: [{ message }] });
export const serviceUnavailable = (message: string): ApiError => new ApiError(503, 'ServiceUnavailable', message);
export const timeout = (message: string, retryAfterSeconds: number, causes?: readonly StatusCause[]): ApiError =>
  new ApiError(504, 'Timeout', `Timeout: ${message}`, {
    ...(causes ? { causes } : {}),
    ...(retryAfterSeconds > 0 ? { retryAfterSeconds } : {}),
  });

/** Returns the 504 for a request whose deadline has passed. */
export const requestTimedOut = (): ApiError =>
  timeout('request did not complete within the allotted timeout', 0).tagged('deadline');

/** The reasons of field errors (`FieldValueInvalid` …) and how their messages begin (apimachinery field.Error). */
export type FieldErrorType =
  | 'FieldValueRequired'
  | 'FieldValueInvalid'
  | 'FieldValueNotSupported'
  | 'FieldValueDuplicate'
  | 'FieldValueForbidden'
  | 'FieldValueTooLong'
  | 'FieldValueTooShort'
  | 'FieldValueTooFew'
  | 'FieldValueTooMany'
  | 'FieldValueTypeInvalid'
  | 'FieldValueNotFound'
  | 'InternalError';

/** One error in one field. `message` is complete, as in `causes[].message`: `Invalid value: "x": must be …`. */
export interface FieldError {
  readonly type: FieldErrorType;
  /** `spec.template.metadata.labels`, `spec.ports[0].name`, `data[key]`. */
  readonly field: string;
  readonly message: string;
  /** An earlier release, or one with more feature gates, accepted the value, so a stored object may keep it. */
  readonly isRatcheted?: true;
}

/** Marks an error that `ratcheting` ignores if the stored object has it too. */
export const ratcheted = (error: FieldError): FieldError => ({ ...error, isRatcheted: true });

/**
 * Encodings of the large values that the running code has quoted. Validation may show one list in an
 * error for each of its items, and must not encode it each time.
 */
const largeQuotes = new Map<unknown, string>();
const LARGE_QUOTES = { minCharacters: 1024, maxEntries: 8 } as const;

function quote(value: unknown): string {
  const known = largeQuotes.get(value);
  if (known !== undefined) return known;
  const text =
    typeof value === 'string' ? goQuoted(value) : value === undefined ? 'null' : escapeHtml(shown(writeJson(value)));
  countWork(text.length >> 2);
  if (text.length >= LARGE_QUOTES.minCharacters) {
    if (largeQuotes.size >= LARGE_QUOTES.maxEntries) largeQuotes.clear();
    if (largeQuotes.size === 0) queueMicrotask(() => largeQuotes.clear());
    largeQuotes.set(value, text);
  }
  return text;
}

/** Returns as much of a text as a message shows. Escaping takes up to 200 ns for each character. */
const shown = (text: string): string =>
  text.length > STATUS_LIMITS.maxValueCharacters ? `${text.slice(0, STATUS_LIMITS.maxValueCharacters)}...` : text;

/** Encodes JSON like Go's encoder, which escapes HTML special characters. */
export const goJson = (value: unknown): string => escapeHtml(writeJson(value));

const escapeHtml = (json: string): string =>
  json.replace(/[<>&\u2028\u2029]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Quotes a string like Go's %q, with `\a`, `\x1b` or `\u200b` for unprintable characters. */
export const goQuoted = (text: string): string =>
  JSON.stringify(shown(text))
    .replace(/\\u00([01][0-9a-f])/g, (_, code: string) =>
      code === '07' ? '\\a' : code === '0b' ? '\\v' : `\\x${code}`,
    )
    .replace(/\p{C}|(?! )\p{Z}/gu, (character) => {
      const code = character.codePointAt(0) ?? 0;
      if (code < 0x80) return `\\x${code.toString(16)}`;
      return code < 0x10000 ? `\\u${code.toString(16).padStart(4, '0')}` : `\\U${code.toString(16).padStart(8, '0')}`;
    });

/** Counts the work of finding and describing an error, so that validation ends when there are very many. */
function fieldError(type: FieldErrorType, field: string, message: string): FieldError {
  countWork(80 + (field.length >> 4));
  return { type, field, message };
}

export const fieldRequired = (field: string, detail: string): FieldError =>
  fieldError('FieldValueRequired', field, detail === '' ? 'Required value' : `Required value: ${detail}`);
export const fieldInvalid = (field: string, value: unknown, detail: string): FieldError =>
  fieldError('FieldValueInvalid', field, `Invalid value: ${quote(value)}${detail === '' ? '' : `: ${detail}`}`);
/** `fieldInvalid` for a value that the message does not show. */
export const fieldInvalidAsWhole = (field: string, detail: string): FieldError =>
  fieldError('FieldValueInvalid', field, `Invalid value: ${detail}`);
export const fieldForbidden = (field: string, detail: string): FieldError =>
  fieldError('FieldValueForbidden', field, detail === '' ? 'Forbidden' : `Forbidden: ${detail}`);
export const fieldNotSupported = (field: string, value: unknown, supported: readonly string[]): FieldError => {
  countWork(4 * supported.length);
  const list = supported.map((one) => JSON.stringify(one)).join(', ');
  countWork(list.length >> 4);
  return fieldError('FieldValueNotSupported', field, `Unsupported value: ${quote(value)}: supported values: ${list}`);
};
export const fieldDuplicate = (field: string, value: unknown): FieldError =>
  fieldError('FieldValueDuplicate', field, `Duplicate value: ${quote(value)}`);
export const fieldNotFound = (field: string, value: unknown, detail = ''): FieldError =>
  fieldError('FieldValueNotFound', field, `Not found: ${quote(value)}${detail === '' ? '' : `: ${detail}`}`);
export const fieldTooLong = (field: string, maxBytes: number): FieldError =>
  fieldError(
    'FieldValueTooLong',
    field,
    `Too long: ${maxBytes < 0 ? 'value is too long' : `may not be more than ${counted(maxBytes, 'byte')}`}`,
  );

export const fieldTooMany = (field: string, found: number, most: number): FieldError =>
  fieldError(
    'FieldValueTooMany',
    field,
    `Too many: ${found}: ${most < 0 ? 'has too many items' : `must have at most ${counted(most, 'item')}`}`,
  );

export const fieldTooShort = (field: string, least: number): FieldError =>
  fieldError('FieldValueTooShort', field, `Too short: must be at least ${counted(least, 'character')}`);

export const fieldTooFew = (field: string, found: number, least: number): FieldError =>
  fieldError('FieldValueTooFew', field, `Too few: ${found}: must have at least ${counted(least, 'item')}`);

export const fieldTypeInvalid = (field: string, value: unknown, detail: string): FieldError =>
  fieldError('FieldValueTypeInvalid', field, `Invalid value: ${quote(value)}: ${detail}`);

/** 422: `ConfigMap "x" is invalid: data: Invalid value: …` with a cause per field. */
export function invalid(
  kind: { readonly group: string; readonly kind: string },
  name: string,
  found: readonly FieldError[],
): ApiError {
  const errors = firstThatFit(found, ({ field, message }) => field.length + message.length);
  // Each message appears once, however many causes have it (field.ErrorList.ToAggregate).
  const texts = [...new Set(errors.map((e) => `${e.field}: ${e.message}`))];
  if (errors.length < found.length) texts.push(`and ${found.length - errors.length} more errors`);
  const list = texts.length === 1 ? texts[0] : `[${texts.join(', ')}]`;
  const qualifiedKind = kind.group === '' ? kind.kind : `${kind.kind}.${kind.group}`;
  return new ApiError(422, 'Invalid', `${qualifiedKind} "${name}" is invalid: ${list}`, {
    ...(name === '' ? {} : { name }),
    ...(kind.group === '' ? {} : { group: kind.group }),
    kind: kind.kind,
    causes: errors.map((e) => ({ reason: e.type, message: e.message, field: e.field })),
  });
}

/** Bounds of one Status. Without them a body of 3 MB could cause a response of gigabytes. */
export const STATUS_LIMITS = { maxCauses: 1000, maxCharacters: 1024 * 1024, maxValueCharacters: 64 * 1024 } as const;

/** Returns the errors that fit into one Status; at least the first. `lengthOf`: the characters of an error. */
export function firstThatFit<T>(errors: Iterable<T>, lengthOf: (error: T) => number): readonly T[] {
  const first: T[] = [];
  let characters = 0;
  for (const error of errors) {
    first.push(error);
    characters += lengthOf(error);
    if (first.length >= STATUS_LIMITS.maxCauses || characters > STATUS_LIMITS.maxCharacters) break;
  }
  return first;
}

/**
 * Returns the 422 for a patch that cannot be applied. kube-apiserver does not reveal `why`, and kubectl would print a
 * cause in place of the message, so it is attached only as the error's `cause`. Source: apimachinery
 * NewGenericServerResponse.
 */
export function patchDoesNotFit(why: string): ApiError {
  const error = new ApiError(422, 'Invalid', 'the server rejected our request due to an error in our request', {});
  error.cause = why;
  return error;
}
