import type { Access } from '../../kube-client/access.ts';
import { Connections, type NoResponse } from '../../kube-client/connections.ts';
import { KUBE_LIMITS } from './limits.ts';

export interface HttpCall {
  readonly method: string;
  readonly url: string;
  readonly body?: string;
  readonly contentType?: string;
  readonly accept?: string;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

/** The outcome of a call: a response, or none. */
export type HttpResult =
  | { readonly type: 'answer'; readonly status: number; readonly body: string }
  /** `wasSent` is true if the server may have received the request. */
  | { readonly type: 'failed'; readonly wasSent: boolean; readonly why: string };

/** How a streamed response ended. */
export type StreamEnd =
  | { readonly type: 'ended' }
  /** The stream did not start: the response is an error. */
  | { readonly type: 'refused'; readonly status: number; readonly body: string }
  | { readonly type: 'failed'; readonly why: string };

/** Carries calls to API servers. */
export interface Transport {
  /** Sends one request and reads its whole response, within its timeout. */
  exchange(call: HttpCall): Promise<HttpResult>;
  /** Sends one request and passes on its response line by line as it arrives; `timeoutMs` bounds the whole call. */
  lines(call: HttpCall, onLine: (line: string) => void): Promise<StreamEnd>;
  close(): void;
}

/**
 * Connections to API servers that present a client certificate. Kept open between calls; a dead one is noticed by the
 * call that uses it.
 */
export class TlsTransport implements Transport {
  readonly #connections: Connections;

  constructor(access: Access) {
    this.#connections = new Connections(access);
  }

  exchange(call: HttpCall): Promise<HttpResult> {
    return this.#connections.send({ ...call, maxBytes: KUBE_LIMITS.maxAnswerBytes }).then(
      ({ status, text }) => ({ type: 'answer', status, body: text }),
      ({ wasSent, message }: NoResponse) => ({ type: 'failed', wasSent, why: message }),
    );
  }

  lines(call: HttpCall, onLine: (line: string) => void): Promise<StreamEnd> {
    return this.#connections.send({ ...call, onLine, maxBytes: KUBE_LIMITS.maxLineBytes }).then(
      ({ status, text }) => (status === 200 ? { type: 'ended' } : { type: 'refused', status, body: text }),
      ({ message }: NoResponse) => ({ type: 'failed', why: message }),
    );
  }

  close(): void {
    this.#connections.close();
  }
}
