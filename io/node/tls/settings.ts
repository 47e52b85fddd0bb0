/** A TLS version, as etcd names it. */
export type TlsVersion = 'TLS1.2' | 'TLS1.3';

/**
 * The paths of PEM certificates and keys, and the rules for accepting peers. The files are reloaded when they change.
 */
export interface TlsSettings {
  readonly certFile: string;
  readonly keyFile: string;
  /** The certificate and key for outgoing connections. They default to `certFile` and `keyFile`. */
  readonly dialCertFile?: string;
  readonly dialKeyFile?: string;
  /** The CAs that sign peers' certificates. Defaults to Node's bundled roots. */
  readonly trustedCaFile?: string;
  /** A certificate revocation list, PEM or DER. */
  readonly crlFile?: string;
  /** Whether clients must present a certificate signed by a trusted CA. */
  readonly requireClientCertificate: boolean;
  /** The allowed common names. If empty, any is allowed. */
  readonly allowedNames?: readonly string[];
  /** A certificate must be valid for one of these host names or addresses. If empty, any is allowed. */
  readonly allowedHostnames?: readonly string[];
  /**
   * Whether a certificate's addresses or names must match the client's address. Source: etcd listener_tls.go, checkSAN.
   */
  readonly checkRemoteAddress?: boolean;
  /** Accepts any server certificate on outgoing connections, because self-signed ones have no CA. */
  readonly trustAnyServer?: boolean;
  readonly minVersion: TlsVersion;
  readonly maxVersion?: TlsVersion;
  /** The TLS 1.2 ciphers, by their OpenSSL names (`cipher-suites.ts`). Defaults to OpenSSL's list. */
  readonly ciphers?: string;
}

/** The settings that name a file. */
export type TlsFileRole = 'certFile' | 'keyFile' | 'dialCertFile' | 'dialKeyFile' | 'trustedCaFile' | 'crlFile';

/** An unusable certificate or key file. `message` is one line and never includes the file's content. */
export class TlsFileError extends Error {
  override readonly name = 'TlsFileError';
  readonly role: TlsFileRole;
  /** The file could not be read, and may appear later. */
  readonly isTransient: boolean;
  constructor(role: TlsFileRole, path: string, detail: string, { isTransient = false } = {}) {
    super(`${path}: ${detail}`);
    this.role = role;
    this.isTransient = isTransient;
  }
}
