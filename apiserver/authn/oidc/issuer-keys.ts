import { hash } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { type CryptoKey, importJWK, type JWK } from 'jose';
import { isArray, isObject, type Json, textAt } from '../../scheme/json.ts';
import { call } from '../../webhooks/outbound.ts';
import { withoutCredentials } from '../../webhooks/webhook-url.ts';
import { OIDC_LIMITS } from './limits.ts';

export interface IssuerOptions {
  readonly url: string;
  /** The URL of the discovery document. If empty, the standard location is used. */
  readonly discoveryUrl: string;
  /** PEM; '' for the system's certificate authorities. */
  readonly ca: string;
  readonly signal: AbortSignal;
  readonly onError: (what: string, error: unknown) => void;
}

/** The outcome of fetching an issuer's keys so far. */
export interface KeyFetches {
  readonly url: string;
  /** The hash of the document with the keys in use. */
  sha256?: string;
  readonly lastMs: { success?: number; failure?: number };
}

/** An issuer's keys, fetched from the URL in its discovery document and refetched when they change. */
export class IssuerKeys {
  readonly fetches: KeyFetches;
  readonly #options: IssuerOptions;
  readonly #discovered: Promise<void>;
  #keySetUrl: string | undefined;
  #keys: readonly JWK[] = [];
  #readAtMs = Number.NEGATIVE_INFINITY;
  #reading: Promise<void> | undefined;

  /** Starts discovering the issuer, which may start later than this server. */
  constructor(options: IssuerOptions) {
    this.#options = options;
    this.fetches = { url: options.url, lastMs: {} };
    this.#discovered = this.#discover();
  }

  /** Whether the issuer has been found. */
  get isReady(): boolean {
    return this.#keySetUrl !== undefined;
  }

  /** Resolves when the issuer has been found, or when the server stops. */
  discovered(): Promise<void> {
    return this.#discovered;
  }

  /**
   * Returns the keys that may have signed a token with this `kid` (undefined: any). `areNew`: those that are known are
   * not the right ones.
   */
  async keysFor(kid: string | undefined, alg: string, areNew = false): Promise<readonly CryptoKey[]> {
    if (areNew || this.#keys.length === 0) await this.#read();
    const fitting = this.#keys.filter(
      (key) =>
        (kid === undefined || key.kid === kid) && (key.use ?? 'sig') === 'sig' && [undefined, alg].includes(key.alg),
    );
    const imported = await Promise.all(fitting.map((key) => importJWK(key, alg).catch(() => undefined)));
    return imported.filter((key): key is CryptoKey => key !== undefined && !(key instanceof Uint8Array));
  }

  async #discover(): Promise<void> {
    const { url, discoveryUrl, signal, onError } = this.#options;
    const address = discoveryUrl || `${url.replace(/\/$/, '')}/.well-known/openid-configuration`;
    while (!signal.aborted) {
      try {
        const { document } = await this.#document(address);
        const issuer = textAt(document, 'issuer');
        if (issuer !== url)
          throw new Error(
            `oidc: issuer did not match the issuer returned by provider, expected ${JSON.stringify(url)} got ${JSON.stringify(issuer)}`,
          );
        const keySetUrl = textAt(document, 'jwks_uri');
        if (!keySetUrl.startsWith('https://')) throw new Error('oidc: the provider names no jwks_uri with https');
        this.#keySetUrl = keySetUrl;
        return;
      } catch (error) {
        if (!signal.aborted) onError(`the issuer ${url} cannot be used yet`, error);
        await pause(OIDC_LIMITS.retryMs, undefined, { signal, ref: false }).catch(() => undefined);
      }
    }
  }

  /** Fetches the keys, one request at a time and rate-limited. */
  #read(): Promise<void> {
    if (this.#keySetUrl === undefined || performance.now() - this.#readAtMs < OIDC_LIMITS.refreshMs)
      return this.#reading ?? Promise.resolve();
    const url = this.#keySetUrl;
    this.#reading ??= this.#document(url)
      .then(({ document: set, text }) => {
        const keys = isObject(set) ? (set['keys'] ?? []) : undefined;
        if (!isArray(keys)) throw new Error('oidc: failed to decode keys');
        this.#keys = keys.filter(isObject) as unknown as readonly JWK[];
        this.fetches.sha256 = hash('sha256', text);
        this.fetches.lastMs.success = Date.now();
      })
      .catch((error: unknown) => {
        this.fetches.lastMs.failure = Date.now();
        this.#options.onError(`the keys of ${this.#options.url} cannot be read`, error);
      })
      .finally(() => {
        this.#readAtMs = performance.now();
        this.#reading = undefined;
      });
    return this.#reading;
  }

  async #document(url: string): Promise<{ readonly document: Json; readonly text: string }> {
    const { ca, signal } = this.#options;
    const text = await getText(url, { ca, signal });
    try {
      return { document: JSON.parse(text) as Json, text };
    } catch {
      throw new Error(`Get ${JSON.stringify(withoutCredentials(url))}: the answer is not JSON`);
    }
  }
}

/** Redirects are not followed: keys must come from the URLs that the configuration and the issuer specify. */
async function getText(url: string, { ca, signal }: Pick<IssuerOptions, 'ca' | 'signal'>): Promise<string> {
  const failure = (why: string): Error => new Error(`Get ${JSON.stringify(withoutCredentials(url))}: ${why}`);
  const bounds = { timeoutMs: OIDC_LIMITS.timeoutMs, maxAnswerBytes: OIDC_LIMITS.documentBytes, signal };
  const request = { method: 'GET', headers: { accept: 'application/json' }, ...bounds };
  const { status, body } = await call(new URL(url), { ca: ca || undefined }, request).catch((error: Error) => {
    throw failure(error.message);
  });
  if (status !== 200) throw failure(`the server answered with status ${status}`);
  return body;
}
