import type { IncomingHttpHeaders } from 'node:http';
import type { CancelSignal } from '../../base/cancel.ts';
import type { Credentials } from '../authn/authenticator.ts';

/** One raw request, independent of the protocol. */
export interface ApiRequest {
  readonly method: string;
  /** Path and query as sent. */
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  /** Alternating names and values as received. Headers may repeat. */
  readonly rawHeaders: readonly string[];
  readonly clientCertificate: Credentials['clientCertificate'];
  /** The client certificate does not verify: the request has no user unless a token names one. */
  readonly badCertificate: boolean;
  /** The reason, for the log. */
  readonly certificateFault?: string | undefined;
  /** DER of the client's certificate and its issuers, whichever CA signed them: a front proxy has its own CA. */
  readonly shownChain?: readonly Uint8Array[] | undefined;
  /** host:port the client connected to. */
  readonly serverAddress: string;
  /** The IP address of the connection's peer, or '' if it is unknown. */
  readonly clientAddress: string;
  /** Whether the client requests a protocol upgrade, and the connection supports one. */
  readonly wantsUpgrade?: boolean;
  /** Aborted when the request is over: its response has been sent or cut off, or the client is gone. */
  readonly signal: CancelSignal;
  /** The whole body. Errors: ApiError 413, 400. */
  body(): Promise<Buffer>;
}
