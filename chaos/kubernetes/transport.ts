import type { IncomingMessage } from 'node:http';
import { Agent, type RequestOptions, request } from 'node:https';
import { KUBE_LIMITS } from './limits.ts';

export interface HttpCall {
  readonly method: string;
  readonly url: string;
  readonly body?: string;
  readonly contentType?: string;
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
  readonly #agent: Agent;

  constructor(credentials: { readonly ca: string; readonly cert: string; readonly key: string }) {
    this.#agent = new Agent({ keepAlive: true, ...credentials });
  }

  exchange(call: HttpCall): Promise<HttpResult> {
    return new Promise((resolve) => {
      let wasSent = false;
      const done = (result: HttpResult): void => {
        clearTimeout(timer);
        resolve(result);
        handle.destroy();
      };
      const fail = (why: string): void => done({ type: 'failed', wasSent, why });
      const handle = this.#begin(call, {
        onSent: () => {
          wasSent = true;
        },
        onFailed: fail,
        onAnswer: (answer) =>
          readWhole(answer, (body) => done({ type: 'answer', status: answer.statusCode ?? 0, body }), fail),
      });
      const timer = setTimeout(() => fail(`no answer within ${call.timeoutMs} ms`), call.timeoutMs);
    });
  }

  lines(call: HttpCall, onLine: (line: string) => void): Promise<StreamEnd> {
    return new Promise((resolve) => {
      const done = (end: StreamEnd): void => {
        clearTimeout(timer);
        resolve(end);
        handle.destroy();
      };
      const fail = (why: string): void => done({ type: 'failed', why });
      const handle = this.#begin(call, {
        onSent: () => undefined,
        onFailed: fail,
        onAnswer: (answer) => {
          const status = answer.statusCode ?? 0;
          if (status === 200) readLines(answer, onLine, () => done({ type: 'ended' }), fail);
          else readWhole(answer, (body) => done({ type: 'refused', status, body }), fail);
        },
      });
      const timer = setTimeout(() => fail(`not ended within ${call.timeoutMs} ms`), call.timeoutMs);
    });
  }

  close(): void {
    this.#agent.destroy();
  }

  #begin(
    { method, url, body, contentType, signal }: HttpCall,
    on: { onSent(): void; onFailed(why: string): void; onAnswer(answer: IncomingMessage): void },
  ): { destroy(): void } {
    const options: RequestOptions = {
      method,
      agent: this.#agent,
      headers: {
        accept: 'application/json',
        ...(body === undefined
          ? {}
          : { 'content-type': contentType ?? 'application/json', 'content-length': Buffer.byteLength(body) }),
      },
      ...(signal === undefined ? {} : { signal }),
    };
    let incoming: IncomingMessage | undefined;
    const outgoing = request(url, options, (answer) => {
      incoming = answer;
      on.onAnswer(answer);
    });
    outgoing.on('socket', (socket) => {
      // Nothing is sent before the handshake completes, so a request that fails until then was certainly not processed.
      if (socket.connecting) socket.once('secureConnect', () => on.onSent());
      else on.onSent();
    });
    outgoing.on('error', (error) => on.onFailed(error.message));
    outgoing.end(body);
    return {
      // A finished exchange has returned its connection to the agent; one in progress is aborted.
      destroy: () => {
        if (incoming?.complete !== true) outgoing.destroy();
      },
    };
  }
}

function readWhole(answer: IncomingMessage, onEnd: (body: string) => void, onFailed: (why: string) => void): void {
  const chunks: Buffer[] = [];
  let size = 0;
  answer.on('data', (chunk: Buffer) => {
    chunks.push(chunk);
    size += chunk.length;
    if (size > KUBE_LIMITS.maxAnswerBytes) onFailed('the answer is too long');
  });
  onceOver(answer, () => onEnd(Buffer.concat(chunks).toString('utf8')), onFailed);
}

function readLines(
  answer: IncomingMessage,
  onLine: (line: string) => void,
  onEnd: () => void,
  onFailed: (why: string) => void,
): void {
  let rest: Buffer = Buffer.alloc(0);
  answer.on('data', (chunk: Buffer) => {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    for (let end = rest.indexOf(0x0a); end >= 0; end = rest.indexOf(0x0a)) {
      onLine(rest.subarray(0, end).toString('utf8'));
      rest = rest.subarray(end + 1);
    }
    if (rest.length > KUBE_LIMITS.maxLineBytes) onFailed('a line is too long');
  });
  onceOver(answer, onEnd, onFailed);
}

/** Calls `onEnd` once. A connection that closes before the last chunk is a broken response, not a short one. */
function onceOver(answer: IncomingMessage, onEnd: () => void, onFailed: (why: string) => void): void {
  answer.on('end', onEnd);
  answer.on('error', (error) => onFailed(error.message));
  answer.on('close', () => {
    if (!answer.complete) onFailed('the connection broke');
  });
}
