import { hash } from 'node:crypto';
import { compactVerify, SignJWT } from 'jose';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Random } from '../../base/random.ts';
import { isArray, isObject, type Json, type JsonObject } from '../scheme/json.ts';
import { TOKEN_CACHE_BYTES, TOKEN_CACHE_SWEEP_MS, TOKEN_CACHE_TTL_MS } from './limits.ts';
import type { VerifyingKey } from './token-keys.ts';
import { serviceAccountUserName } from './users.ts';

/** An object to which a token's validity is bound. */
export interface BoundObject {
  readonly name: string;
  readonly uid: string;
}

/** The verified claims of a service-account token. */
export interface TokenClaims {
  readonly namespace: string;
  readonly serviceAccount: BoundObject;
  readonly pod?: BoundObject;
  readonly secret?: BoundObject;
  readonly node?: BoundObject;
  readonly audiences: readonly string[];
  /** jti; '' on legacy tokens. */
  readonly id: string;
  /** Milliseconds since the epoch; legacy tokens never expire. */
  readonly expiresMs: number;
  readonly notBeforeMs: number;
  /** The requested expiry of an extended token. */
  readonly warnAfterMs?: number;
  /**
   * A token of a Secret of type kubernetes.io/service-account-token, which has no expiry and must still be in that
   * Secret.
   */
  readonly legacy: boolean;
}

/**
 * Thrown for a foreign or invalid token. The message goes to the log and to TokenReview, and never contains the token.
 */
export class TokenError extends Error {
  override readonly name = 'TokenError';
  /** False if this is not a service-account token of this issuer. */
  readonly ours: boolean;
  constructor(message: string, ours: boolean) {
    super(message);
    this.ours = ours;
  }
}

export const LEGACY_ISSUER = 'kubernetes/serviceaccount';
/** The prefix of the claim names in legacy tokens. Source: pkg/serviceaccount/legacy.go. */
const LEGACY_CLAIMS = 'kubernetes.io/serviceaccount';
/** How much the clocks of API servers may disagree, either way. Source: go-jose, jwt.DefaultLeeway. */
const CLOCK_SKEW_MS = 60_000;

/** The requested properties of a token. */
export interface TokenSpec {
  readonly namespace: string;
  readonly serviceAccount: BoundObject;
  readonly pod?: BoundObject;
  readonly secret?: BoundObject;
  readonly node?: BoundObject;
  readonly audiences: readonly string[];
  readonly expirationSeconds: number;
  /** The token stays valid for this long, and the end of `expirationSeconds` becomes its `warnafter` claim. */
  readonly extendedSeconds?: number | undefined;
}

/** Signs a bound token, and returns it with its expiry. Source: KEP-1205, KEP-4193 (jti, node). */
export async function issueToken(
  spec: TokenSpec,
  signer: { readonly key: VerifyingKey; readonly issuer: string; readonly random: Random },
  nowMs: number,
): Promise<{ readonly token: string; readonly expiresMs: number }> {
  const issuedAt = Math.floor(nowMs / 1000);
  const expiry = issuedAt + spec.expirationSeconds;
  const token = await new SignJWT({
    'kubernetes.io': {
      namespace: spec.namespace,
      ...(spec.node === undefined ? {} : { node: spec.node }),
      ...(spec.pod === undefined ? {} : { pod: spec.pod }),
      ...(spec.secret === undefined ? {} : { secret: spec.secret }),
      serviceaccount: spec.serviceAccount,
      ...(spec.extendedSeconds === undefined ? {} : { warnafter: expiry }),
    },
  })
    .setProtectedHeader({ alg: signer.key.algorithm, kid: signer.key.keyId })
    .setIssuer(signer.issuer)
    .setSubject(serviceAccountUserName(spec.namespace, spec.serviceAccount.name))
    .setAudience([...spec.audiences])
    .setIssuedAt(issuedAt)
    .setNotBefore(issuedAt)
    .setExpirationTime(issuedAt + (spec.extendedSeconds ?? spec.expirationSeconds))
    .setJti(signer.random.uuid())
    .sign(signer.key.key);
  return { token, expiresMs: expiry * 1000 };
}

/** Signs the token of a Secret. It has no expiry: it is valid while the Secret and the ServiceAccount exist. */
export const issueLegacyToken = (
  {
    namespace,
    secret,
    account,
  }: { readonly namespace: string; readonly secret: string; readonly account: BoundObject },
  { key, algorithm, keyId }: VerifyingKey,
): Promise<string> =>
  new SignJWT({
    [`${LEGACY_CLAIMS}/namespace`]: namespace,
    [`${LEGACY_CLAIMS}/secret.name`]: secret,
    [`${LEGACY_CLAIMS}/service-account.name`]: account.name,
    [`${LEGACY_CLAIMS}/service-account.uid`]: account.uid,
  })
    .setProtectedHeader({ alg: algorithm, kid: keyId })
    .setIssuer(LEGACY_ISSUER)
    .setSubject(serviceAccountUserName(namespace, account.name))
    .sign(key);

/** Verifies signatures and reads claims, caching the results for a few seconds. */
export class TokenVerifier {
  readonly #keys: readonly VerifyingKey[];
  readonly #issuers: readonly string[];
  readonly #cache = new BoundedMap<{ readonly claims: TokenClaims; readonly untilMs: number }>(TOKEN_CACHE_BYTES);
  #sweptMs = 0;

  /** `issuers`: the first one issues, all are accepted. */
  constructor(keys: readonly VerifyingKey[], issuers: readonly string[]) {
    this.#keys = keys;
    this.#issuers = issuers;
  }

  /** Returns the claims of a token that is valid at `nowMs`. Errors: TokenError. */
  async verify(token: string, nowMs: number): Promise<TokenClaims> {
    if (Math.abs(nowMs - this.#sweptMs) > TOKEN_CACHE_SWEEP_MS) {
      this.#cache.clear();
      this.#sweptMs = nowMs;
    }
    const digest = hash('sha256', token, 'base64');
    const known = this.#cache.get(digest);
    const claims = known !== undefined && known.untilMs > nowMs ? known.claims : await this.#verifyUncached(token);
    if (nowMs - CLOCK_SKEW_MS > claims.expiresMs) throw new TokenError('service account token has expired', true);
    if (nowMs + CLOCK_SKEW_MS < claims.notBeforeMs)
      throw new TokenError('service account token is not valid yet', true);
    if (claims !== known?.claims) this.#cache.set(digest, { claims, untilMs: nowMs + TOKEN_CACHE_TTL_MS });
    return claims;
  }

  async #verifyUncached(token: string): Promise<TokenClaims> {
    const issuer = unverifiedIssuer(token);
    if (issuer === undefined || !(issuer === LEGACY_ISSUER || this.#issuers.includes(issuer))) {
      throw new TokenError('not a token of this issuer', false);
    }
    for (const { key, algorithm, keyId } of this.#keysFor(token)) {
      try {
        // Use the key's algorithm, never the header's, which rules out `none` and HMAC with the public key.
        const { payload } = await compactVerify(token, key, { algorithms: [algorithm] });
        return readClaims(JSON.parse(new TextDecoder().decode(payload)) as Json, issuer);
      } catch (error) {
        if (error instanceof TokenError) throw error;
        void keyId; // the next key may have signed it
      }
    }
    throw new TokenError('the signature is not of a known key', true);
  }

  /** Returns the key that the header names first, then the others. */
  #keysFor(token: string): readonly VerifyingKey[] {
    const keyId = unverifiedKeyId(token);
    return [...this.#keys].sort((a, b) => Number(b.keyId === keyId) - Number(a.keyId === keyId));
  }
}

function segment(token: string, index: number): JsonObject | undefined {
  const parts = token.split('.');
  if (parts.length !== 3) return undefined;
  try {
    const value = JSON.parse(Buffer.from(parts[index] ?? '', 'base64url').toString('utf8')) as Json;
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function unverifiedIssuer(token: string): string | undefined {
  const issuer = segment(token, 1)?.['iss'];
  return typeof issuer === 'string' ? issuer : undefined;
}

const unverifiedKeyId = (token: string): Json | undefined => segment(token, 0)?.['kid'];

function readClaims(payload: Json, issuer: string): TokenClaims {
  if (!isObject(payload)) throw new TokenError('the claims are not an object', true);
  const claims = issuer === LEGACY_ISSUER ? legacyClaims(payload) : boundClaims(payload);
  if (payload['sub'] !== serviceAccountUserName(claims.namespace, claims.serviceAccount.name)) {
    throw new TokenError('sub claim does not match the service account', true);
  }
  return claims;
}

/** Returns the id (jti) of a token that this server has issued, unverified: for the audit log. */
export function tokenId(token: string): string {
  const payload = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as JsonObject;
  return String(payload['jti'] ?? '');
}

function boundClaims(payload: JsonObject): TokenClaims {
  const kubernetes = payload['kubernetes.io'];
  if (!isObject(kubernetes)) throw new TokenError('the kubernetes.io claim is missing', true);
  const serviceAccount = reference(kubernetes['serviceaccount']);
  const namespace = kubernetes['namespace'];
  const expiry = payload['exp'];
  if (serviceAccount === undefined || typeof namespace !== 'string' || namespace === '') {
    throw new TokenError('the kubernetes.io claim names no service account', true);
  }
  if (typeof expiry !== 'number' || !Number.isFinite(expiry)) throw new TokenError('the exp claim is missing', true);
  const pod = reference(kubernetes['pod']);
  const secret = reference(kubernetes['secret']);
  const node = reference(kubernetes['node']);
  return {
    namespace,
    serviceAccount,
    ...(pod === undefined ? {} : { pod }),
    ...(secret === undefined ? {} : { secret }),
    ...(node === undefined ? {} : { node }),
    audiences: audiencesOf(payload['aud']),
    id: typeof payload['jti'] === 'string' ? payload['jti'] : '',
    expiresMs: expiry * 1000,
    notBeforeMs: Math.max(...[payload['nbf'], payload['iat']].map((at) => (typeof at === 'number' ? at * 1000 : 0))),
    ...(typeof kubernetes['warnafter'] === 'number' && { warnAfterMs: kubernetes['warnafter'] * 1000 }),
    legacy: false,
  };
}

function legacyClaims(payload: JsonObject): TokenClaims {
  const text = (claim: string): string => {
    const value = payload[`${LEGACY_CLAIMS}/${claim}`];
    if (typeof value !== 'string' || value === '') throw new TokenError(`the ${claim} claim is missing`, true);
    return value;
  };
  return {
    namespace: text('namespace'),
    serviceAccount: { name: text('service-account.name'), uid: text('service-account.uid') },
    secret: { name: text('secret.name'), uid: '' },
    audiences: [],
    id: '',
    expiresMs: Number.POSITIVE_INFINITY,
    notBeforeMs: 0,
    legacy: true,
  };
}

function reference(value: Json | undefined): BoundObject | undefined {
  if (value === undefined || value === null) return undefined;
  // kube-apiserver omits the UID of a Pod's node when it does not know that Node.
  const { name, uid = '' }: JsonObject = isObject(value) ? value : {};
  if (typeof name !== 'string' || typeof uid !== 'string' || name === '')
    throw new TokenError('a reference in the kubernetes.io claim is malformed', true);
  return { name, uid };
}

function audiencesOf(value: Json | undefined): readonly string[] {
  if (typeof value === 'string') return [value];
  return isArray(value) ? value.filter((audience): audience is string => typeof audience === 'string') : [];
}
