import { isArray, isObject, type Json, type JsonObject } from '../../scheme/json.ts';

/** Thrown for an unacceptable token. The message never contains the token. */
export class ClaimsError extends Error {
  override readonly name = 'ClaimsError';
}

/** The claims that decide whether a token is valid. */
export interface StandardClaims {
  audiences: readonly string[];
  expiresMs: number;
  notBeforeMs: number | undefined;
}

const STANDARD = 'verify token: oidc: failed to unmarshal claims';
const GO_ZERO_TIME_MS = Date.parse('0001-01-01T00:00:00Z');

/**
 * Decodes the claims that OpenID Connect defines. One of the wrong type invalidates the token even if it is unused. As
 * in Go, names match in any case and the last one counts. Errors: ClaimsError. Source: go-oidc idToken.
 */
export function decodeStandardClaims(claims: JsonObject): StandardClaims {
  const found: StandardClaims = { audiences: [], expiresMs: GO_ZERO_TIME_MS, notBeforeMs: undefined };
  for (const [written, value = null] of Object.entries(claims)) {
    const name = written.toLowerCase();
    if (name === 'aud') found.audiences = (isArray(value) ? value : [value]).map((one) => decodeText(one, STANDARD));
    else if (name === 'exp') found.expiresMs = decodeTimeMs(value);
    else if (name === 'nbf') found.notBeforeMs = value === null ? undefined : decodeTimeMs(value);
    else if (name === 'iat') decodeTimeMs(value);
    else if (['iss', 'sub', 'nonce', 'at_hash'].includes(name)) decodeText(value, STANDARD);
  }
  checkClaimSources(claims);
  return found;
}

/** A time is a number of seconds, which may be quoted. */
function decodeTimeMs(value: Json): number {
  const seconds = typeof value === 'string' && JSON_NUMBER.test(value) ? Number(value) : value;
  if (typeof seconds !== 'number' || Math.abs(seconds) >= 2 ** 63) throw mismatch(value, 'json.Number', STANDARD);
  return Math.trunc(seconds) * 1_000;
}

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

function checkClaimSources(claims: JsonObject): void {
  const sources = decodeMap(claims['_claim_sources']);
  for (const source of Object.values(sources))
    for (const field of ['endpoint', 'access_token']) decodeText(decodeMap(source)[field], STANDARD);
  for (const value of Object.values(decodeMap(claims['_claim_names']))) {
    const source = decodeText(value, STANDARD);
    if (source === '') throw new ClaimsError('verify token: oidc: failed to obtain source from claim name');
    if (!Object.hasOwn(sources, source)) throw new ClaimsError('verify token: oidc: source does not exist');
  }
}

function decodeMap(value: Json = null): JsonObject {
  if (value !== null && !isObject(value)) throw mismatch(value, 'map', STANDARD);
  return value ?? {};
}

/** Decodes a string as Go does: null is empty. Errors: ClaimsError that names `what`. */
export function decodeText(value: Json | undefined, what: string): string {
  const text = value ?? '';
  if (typeof text !== 'string') throw mismatch(text, 'string', what);
  return text;
}

/** Returns the error of Go's decoder for a value of the wrong type. */
export function mismatch(value: Json, goType: string, what: string): ClaimsError {
  const type = value === null ? 'null' : isArray(value) ? 'array' : typeof value === 'boolean' ? 'bool' : typeof value;
  return new ClaimsError(`${what}: json: cannot unmarshal ${type} into Go value of type ${goType}`);
}
