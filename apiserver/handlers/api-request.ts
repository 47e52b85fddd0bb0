import type { IncomingHttpHeaders } from 'node:http';
import type { CancelSignal } from '../../base/cancel.ts';
import type { Credentials } from '../authn/authenticator.ts';

/** One request as it came, over any protocol. */
export interface ApiRequest {
  readonly method: string;
  /** Path and query as sent. */
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  /** Names and values in turn, as they came: headers may repeat. */
  readonly rawHeaders: readonly string[];
  readonly clientCertificate: Credentials['clientCertificate'];
  /** The client certificate does not verify: the request has no user unless a token names one. */
  readonly badCertificate: boolean;
  /** Why, for the log. */
  readonly certificateFault?: string | undefined;
  /** DER of the client's certificate and its issuers, whichever CA signed them: a front proxy has its own CA. */
  readonly shownChain?: readonly Uint8Array[] | undefined;
  /** host:port the client came to. */
  readonly serverAddress: string;
  /** The IP address that the connection comes from; '' when it is not known. */
  readonly clientAddress: string;
  /** The client asks to go on in another protocol on this connection, and can. */
  readonly wantsUpgrade?: boolean;
  /** Aborted when the client is gone. */
  readonly signal: CancelSignal;
  /** The whole body. Errors: ApiError 413, 400. */
  body(): Promise<Buffer>;
}
