import { hash } from 'node:crypto';
import { compactVerify, decodeProtectedHeader } from 'jose';
import type { UserInfo } from '../../request.ts';
import { isObject, type Json, type JsonObject } from '../../scheme/json.ts';
import { AnswerCache } from '../../webhooks/answer-cache.ts';
import type { AuthenticationResult, Authenticator, Credentials } from '../authenticator.ts';
import { ClaimsError, decodeStandardClaims, decodeText } from './claim-types.ts';
import { type UserOf, userMapping } from './claims.ts';
import type { JwtAuthenticator } from './config.ts';
import { IssuerKeys, type IssuerOptions } from './issuer-keys.ts';
import { OIDC_LIMITS } from './limits.ts';

/** The allowed signing algorithms. `none` and shared secrets are never allowed. */
export const SIGNING_ALGORITHMS = ['ES256', 'ES384', 'ES512', 'PS256', 'PS384', 'PS512', 'RS256', 'RS384', 'RS512'];

export interface OidcOptions extends Pick<IssuerOptions, 'signal' | 'onError'> {
  readonly algorithms: readonly string[];
  /** These tokens are valid only for the API server's audiences. */
  readonly apiAudiences: readonly string[];
  readonly nowMs?: () => number;
}

/** ID tokens of one issuer. Source: apiserver plugin/pkg/authenticator/token/oidc. */
export class OidcAuthenticator implements Authenticator {
  readonly name = 'oidc';
  readonly keys: IssuerKeys;
  readonly #issuer: JwtAuthenticator['issuer'];
  readonly #options: OidcOptions;
  readonly #userOf: UserOf;
  readonly #nowMs: () => number;
  readonly #users: AnswerCache<{ readonly user: UserInfo; readonly expiresMs: number }>;

  constructor(config: JwtAuthenticator, options: OidcOptions) {
    const { issuer } = config;
    this.#issuer = issuer;
    this.#options = options;
    this.#userOf = userMapping(config);
    this.#nowMs = options.nowMs ?? Date.now;
    this.#users = new AnswerCache(({ expiresMs }) => Math.min(OIDC_LIMITS.rememberedMs, expiresMs - this.#nowMs()));
    const ca = issuer.certificateAuthority ?? '';
    this.keys = new IssuerKeys({ ...options, url: issuer.url, discoveryUrl: issuer.discoveryURL ?? '', ca });
  }

  get issuerUrl(): string {
    return this.#issuer.url;
  }

  async authenticate({ bearerToken: token }: Credentials, audiences: readonly string[]): Promise<AuthenticationResult> {
    if (token === undefined || issuerOf(token) !== this.#issuer.url) return { type: 'none' };
    const good = audiences.filter((audience) => this.#options.apiAudiences.includes(audience));
    if (good.length === 0 && audiences.length > 0) return { type: 'none' };
    try {
      const digest = hash('sha256', token, 'base64');
      const { user } = await this.#users.get(digest, () => this.#verify(token));
      return { type: 'user', user, audiences: good };
    } catch (error) {
      if (error instanceof ClaimsError) return { type: 'rejected', why: `oidc: ${error.message}` };
      throw error;
    }
  }

  async #verify(token: string): Promise<{ readonly user: UserInfo; readonly expiresMs: number }> {
    if (!this.keys.isReady) throw new ClaimsError('authenticator not initialized');
    const claims = await this.#signed(token);
    const refuse = (why: string): never => {
      throw new ClaimsError(`verify token: oidc: ${why}`);
    };
    const { audiences, expiresMs, notBeforeMs } = decodeStandardClaims(claims);
    const wanted = this.#issuer.audiences ?? [];
    if (!audiences.some((audience) => wanted.includes(audience))) {
      const expected = wanted.length === 1 ? `audience ${quoted(wanted)}` : `audience in [${quoted(wanted)}]`;
      refuse(`expected ${expected} got [${quoted(audiences)}]`);
    }
    if (expiresMs <= this.#nowMs()) refuse(`token is expired (Token Expiry: ${goTime(expiresMs)})`);
    if (notBeforeMs !== undefined && notBeforeMs > this.#nowMs() + OIDC_LIMITS.notBeforeLeewayMs)
      refuse(`current time ${goTime(this.#nowMs())} before the nbf (not before) time: ${goTime(notBeforeMs)}`);
    return { user: this.#userOf(claims), expiresMs };
  }

  /** Returns the claims if one of the issuer's keys signed them. Refetches the keys if none did. */
  async #signed(token: string): Promise<JsonObject> {
    const { alg, kid } = headerOf(token);
    if (!this.#options.algorithms.includes(alg))
      throw new ClaimsError(
        `verify token: oidc: malformed jwt: unexpected signature algorithm ${JSON.stringify(alg.slice(0, 32))}`,
      );
    for (const areNew of [false, true]) {
      for (const key of await this.keys.keysFor(kid || undefined, alg, areNew)) {
        const verified = await compactVerify(token, key, { algorithms: [alg] }).catch(() => undefined);
        const claims =
          verified === undefined ? undefined : parsed(Buffer.from(verified.payload).toString(), wellFormed);
        if (isObject(claims)) return claims;
      }
    }
    throw new ClaimsError('verify token: failed to verify signature: failed to verify id token signature');
  }
}

const quoted = (texts: readonly Json[]): string => texts.map((text) => JSON.stringify(text)).join(' ');

/** Formats a time as Go does. */
function goTime(ms: number): string {
  if (!Number.isFinite(ms) || Math.abs(ms) > 8.64e15) return 'unknown';
  return `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} +0000 UTC`;
}

function headerOf(token: string): { readonly alg: string; readonly kid: string } {
  try {
    const { alg, kid } = decodeProtectedHeader(token);
    return { alg: decodeText(alg, 'alg'), kid: decodeText(kid, 'kid') };
  } catch {
    throw new ClaimsError('verify token: oidc: malformed jwt');
  }
}

/** Returns the issuer of an unverified token. It is used only to choose the authenticator. */
export function issuerOf(token: string): string | undefined {
  const parts = token.split('.');
  const payload = parts.length === 3 ? parsed(Buffer.from(parts[1] ?? '', 'base64url').toString()) : undefined;
  if (!isObject(payload)) return undefined;
  const issuer =
    payload[Object.keys(payload).findLast((name) => /^iss$/i.test(name) && payload[name] !== null) ?? 'iss'];
  // Google's legacy tokens have an issuer without a scheme.
  if (issuer === 'accounts.google.com') return 'https://accounts.google.com';
  return typeof issuer === 'string' ? issuer : undefined;
}

/** Go decodes a lone surrogate as U+FFFD. */
const wellFormed = (_name: string, value: unknown): unknown =>
  typeof value === 'string' ? value.replace(/\p{Surrogate}/gu, '\uFFFD') : value;

function parsed(text: string, revive?: typeof wellFormed): Json | undefined {
  try {
    return JSON.parse(text, revive) as Json;
  } catch {
    return undefined;
  }
}
