import { X509Certificate } from 'node:crypto';
import { clientChains, type Validity } from '../../pki/client-chain.ts';
import { certificatesIn } from '../../pki/root-ca.ts';
import type { UserInfo } from '../request.ts';
import { extraIn, headerValues } from './header-text.ts';
import { withAuthenticatedGroup } from './users.ts';

/**
 * The headers in which a proxy in front of an API server names the user of a request. Source: the flags
 * --requestheader-*.
 */
export interface RequestHeaders {
  /** PEM. The certificates of such proxies are of this CA. */
  readonly clientCaPem: string;
  /** Allowed common names of the certificates. Empty allows all. */
  readonly allowedNames: readonly string[];
  readonly usernameHeaders: readonly string[];
  readonly uidHeaders: readonly string[];
  readonly groupHeaders: readonly string[];
  readonly extraHeaderPrefixes: readonly string[];
}

export interface ProxiedRequest {
  /** DER of the client's certificate and its issuers, not verified yet. One array for each connection. */
  readonly chain: readonly Uint8Array[] | undefined;
  /** Alternating names and values. */
  readonly rawHeaders: readonly string[];
}

/**
 * Returns the user that a front proxy names, or undefined if the request does not come from a front proxy, or names no
 * user. Source: apiserver authentication/request/headerrequest.
 */
export function frontProxyUser(
  settings: RequestHeaders,
): (request: ProxiedRequest, nowMs: number) => UserInfo | undefined {
  const authorities = certificatesIn(settings.clientCaPem);
  const verified = new WeakMap<readonly Uint8Array[], readonly Validity[]>();
  const validitiesOf = (chain: readonly Uint8Array[]): readonly Validity[] => {
    let found = verified.get(chain);
    if (found === undefined) {
      const shown = chain.map((raw) => new X509Certificate(raw));
      found =
        shown[0] !== undefined && isAllowed(shown[0], settings.allowedNames) ? clientChains(shown, authorities) : [];
      verified.set(chain, found);
    }
    return found;
  };
  return ({ chain, rawHeaders }, nowMs) =>
    chain !== undefined && validitiesOf(chain).some(({ fromMs, untilMs }) => fromMs <= nowMs && nowMs <= untilMs)
      ? userIn(headerValues(rawHeaders), settings)
      : undefined;
}

/** If there are several common names, the last one is used, as in Go. */
const isAllowed = (certificate: X509Certificate, names: readonly string[]): boolean =>
  names.length === 0 || names.includes([certificate.toLegacyObject().subject?.CN].flat().at(-1) ?? '');

function userIn(headers: ReadonlyMap<string, readonly string[]>, settings: RequestHeaders): UserInfo | undefined {
  const valuesOf = (name: string): readonly string[] => headers.get(name.toLowerCase()) ?? [];
  const firstOf = (names: readonly string[]): string => names.map((name) => valuesOf(name)[0]).find(Boolean) ?? '';
  const name = firstOf(settings.usernameHeaders);
  if (name === '') return undefined;
  return withAuthenticatedGroup({
    name,
    uid: firstOf(settings.uidHeaders),
    groups: settings.groupHeaders.flatMap(valuesOf).filter((group) => group !== ''),
    extra: extraIn(headers, settings.extraHeaderPrefixes),
  });
}
