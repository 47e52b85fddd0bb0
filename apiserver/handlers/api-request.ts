import type { IncomingHttpHeaders } from 'node:http';
import type { CancelSignal } from '../../base/cancel.ts';
import type { Inlet } from '../accounts/inlet.ts';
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
  /** The connection's work, which is charged to the user of its requests. */
  readonly inlet?: Inlet | undefined;
  /** The whole body. A large one is received only after `admit`. Errors: ApiError 413, 400. */
  body(admit?: AdmitBody): Promise<Buffer>;
}

/** Resolves when there is memory for a body of this size. */
export type AdmitBody = (sizeBytes: number) => Promise<void>;
