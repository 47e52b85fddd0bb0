import type { AuthenticationResult, Authenticator } from '../authenticator.ts';
import type { AuthenticationConfiguration } from './config.ts';
import type { KeyFetches } from './issuer-keys.ts';
import { issuerOf, OidcAuthenticator, type OidcOptions } from './oidc-authenticator.ts';

/** The issuers whose tokens are accepted. They can be replaced while the server runs. */
export class Issuers implements Authenticator {
  readonly name = 'oidc';
  readonly #options: OidcOptions;
  #current: { readonly issuers: readonly OidcAuthenticator[]; readonly stop: AbortController };
  /** Cancels the replacement that is waiting for its issuers. */
  #pending: AbortController | undefined;

  constructor(jwt: AuthenticationConfiguration['jwt'], options: OidcOptions) {
    this.#options = options;
    this.#current = this.#start(jwt);
  }

  get keyFetches(): readonly KeyFetches[] {
    return this.#current.issuers.map(({ keys }) => keys.fetches);
  }

  /** Passes a token only to its own issuer's authenticator. */
  async authenticate(...request: Parameters<Authenticator['authenticate']>): Promise<AuthenticationResult> {
    const url = issuerOf(request[0].bearerToken ?? '');
    return (
      this.#current.issuers.find(({ issuerUrl }) => issuerUrl === url)?.authenticate(...request) ?? { type: 'none' }
    );
  }

  /**
   * Switches to other issuers once all of them have been discovered; the current ones are used until then. A later
   * call cancels this one, so that an outdated configuration never takes effect.
   */
  async replace(jwt: AuthenticationConfiguration['jwt']): Promise<void> {
    this.#pending?.abort();
    const next = this.#start(jwt);
    this.#pending = next.stop;
    await Promise.all(next.issuers.map(({ keys }) => keys.discovered()));
    if (next.stop.signal.aborted) return;
    this.#pending = undefined;
    const before = this.#current;
    // The metrics of an issuer that stays continue until its keys are next fetched.
    for (const { keys } of next.issuers)
      Object.assign(
        keys.fetches,
        this.keyFetches.find(({ url }) => url === keys.fetches.url),
      );
    this.#current = next;
    before.stop.abort();
  }

  #start(jwt: AuthenticationConfiguration['jwt'] = []) {
    const stop = new AbortController();
    const signal = AbortSignal.any([this.#options.signal, stop.signal]);
    return { issuers: jwt.map((one) => new OidcAuthenticator(one, { ...this.#options, signal })), stop };
  }
}
