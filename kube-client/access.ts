import type { PeerCertificate } from 'node:tls';
import type { ExecPlugin } from './exec-plugin.ts';

/** How servers are reached and verified. */
export interface Trust {
  /** The CA certificates in PEM. Default: the system's. */
  readonly ca?: string | undefined;
  /** The name in the server's certificate, if it differs from the URL's host. */
  readonly serverName?: string | undefined;
  /** Accepts any certificate. */
  readonly isInsecure?: boolean | undefined;
  /** Replaces the check of the server's name. */
  readonly checkServerIdentity?: (host: string, certificate: PeerCertificate) => Error | undefined;
  /** An http, https or socks5 proxy. */
  readonly proxy?: URL | undefined;
}

/** A user's credentials; none for an anonymous user. */
export interface Identity {
  /** The client certificate and its key, in PEM. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly token?: string | undefined;
  /** Read for each request, because tokens are rotated. `token` is used while the file is unreadable or empty. */
  readonly tokenFile?: string | undefined;
  readonly exec?: ExecPlugin | undefined;
  /** The headers of impersonation and of basic authentication. */
  readonly headers?: Readonly<Record<string, string | string[]>>;
}

/** Everything that a request needs except its URL. */
export type Access = Trust & Identity;

/** The API servers of one cluster. */
export interface ApiServers extends Trust {
  /** At least one URL of the form `https://host:port`, optionally followed by the API's path prefix. */
  readonly urls: readonly string[];
}
