import { frontProxyUser, type RequestHeaders } from './front-proxy.ts';

/** The CAs by which a server authenticates clients and front proxies. */
export interface Trust {
  readonly clientCaPem: string;
  readonly requestHeaders?: RequestHeaders | undefined;
}

/** Holds a server's CAs, which change when their files are reloaded. */
export class TrustedCas {
  #current: Trust;
  #proxiedUser: ReturnType<typeof frontProxyUser> | undefined;

  constructor({ clientCaPem, requestHeaders }: Trust) {
    this.#current = { clientCaPem, requestHeaders };
  }

  get current(): Trust {
    return this.#current;
  }

  /** Returns the user that a proxy of the current CAs names. A change also applies to open connections. */
  readonly proxiedUser: ReturnType<typeof frontProxyUser> = (request, nowMs) => {
    const { requestHeaders } = this.#current;
    this.#proxiedUser ??= requestHeaders && frontProxyUser(requestHeaders);
    return this.#proxiedUser?.(request, nowMs);
  };

  /** Replaces the CAs that are given, and reports whether any has changed. */
  use(cas: { readonly clientCa?: string | undefined; readonly proxyCa?: string | undefined }): boolean {
    const { clientCaPem, requestHeaders } = this.#current;
    const before = requestHeaders?.clientCaPem ?? '';
    const { clientCa = clientCaPem, proxyCa = before } = cas;
    if (clientCa === clientCaPem && proxyCa === before) return false;
    this.#current = {
      clientCaPem: clientCa,
      requestHeaders: requestHeaders && { ...requestHeaders, clientCaPem: proxyCa },
    };
    this.#proxiedUser = undefined;
    return true;
  }
}
