import type { UserInfo } from '../request.ts';

/** The credentials of a request. */
export interface Credentials {
  readonly bearerToken: string | undefined;
  /** The client's certificate that TLS verified against the client CA, PEM or DER, and its subject. */
  readonly clientCertificate:
    | {
        readonly commonName: string;
        readonly organizations: readonly string[];
        /** Values of the attribute 1.3.6.1.4.1.57683.2. */
        readonly uids?: readonly string[];
        readonly raw: Uint8Array;
        /** The SHA-256 of its DER form, in lowercase hexadecimal. */
        readonly fingerprint?: string;
        readonly expiresMs?: number;
      }
    | undefined;
  /** The path of the request's URL; absent if there is no HTTP request. */
  readonly path?: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
}

/** What the client and the audit log learn about outdated credentials. */
export interface CredentialNotes {
  readonly warning?: string;
  readonly annotations?: Readonly<Record<string, string>>;
}

export type AuthenticationResult =
  | ({ readonly type: 'user'; readonly user: UserInfo; readonly audiences: readonly string[] } & CredentialNotes)
  /** These credentials are not of this authenticator's kind: try the next one. */
  | { readonly type: 'none' }
  /** The credentials are of this kind and invalid. The result is 401 unless another authenticator accepts them. */
  | { readonly type: 'rejected'; readonly why: string };

/**
 * Returns the API server's audiences that are among `wanted` (empty means any), or undefined if there are none. Source:
 * apiserver authenticator.WrapAudienceAgnosticToken.
 */
export function apiAudiencesAmong(
  wanted: readonly string[],
  apiAudiences: readonly string[] | undefined,
): readonly string[] | undefined {
  if (apiAudiences === undefined) return wanted;
  const good = wanted.filter((audience) => apiAudiences.includes(audience));
  return good.length === 0 && wanted.length > 0 ? undefined : good;
}

export interface Authenticator {
  readonly name: string;
  authenticate(credentials: Credentials, audiences: readonly string[]): Promise<AuthenticationResult>;
}
