import type { WebhookTarget } from './kubeconfig-file.ts';
import { OUTBOUND_LIMITS } from './limits.ts';
import { CallFailure, call } from './outbound.ts';

export interface WebhookAnswer {
  readonly status: number;
  readonly body: string;
  /** Seconds of the header Retry-After; undefined without it. */
  readonly retryAfterSeconds: number | undefined;
}

/** One webhook that a kubeconfig names. */
export class WebhookServer {
  readonly #target: WebhookTarget;
  readonly #calls = new Set<AbortController>();

  constructor(target: WebhookTarget) {
    this.#target = target;
  }

  /** Posts JSON and returns the response, whatever its status. Errors: CallFailure. */
  async post(body: Buffer | string, timeoutMs: number): Promise<WebhookAnswer> {
    const { authorization, certificate, url: server, ...peer } = this.#target;
    const url = new URL(server);
    url.searchParams.set('timeout', `${Math.ceil(timeoutMs / 1_000)}s`); // as client-go does
    const credentials = authorization();
    const headers = {
      'content-type': 'application/json',
      accept: 'application/json, */*',
      ...(credentials === '' ? {} : { authorization: credentials }),
    };
    const running = new AbortController();
    const bounds = { timeoutMs, maxAnswerBytes: OUTBOUND_LIMITS.answerBytes, signal: running.signal };
    this.#calls.add(running);
    try {
      const answer = await call(url, { ...peer, ...certificate }, { method: 'POST', headers, body, ...bounds });
      const retryAfter = Number(answer.headers['retry-after']);
      const retryAfterSeconds = Number.isInteger(retryAfter) && retryAfter >= 0 ? retryAfter : undefined;
      return { status: answer.status, body: answer.body, retryAfterSeconds };
    } catch (error) {
      if (!(error instanceof CallFailure)) throw error;
      throw new CallFailure(`Post ${JSON.stringify(`${url.origin}${url.pathname}${url.search}`)}: ${error.message}`);
    } finally {
      this.#calls.delete(running);
    }
  }

  /** Cancels the calls in flight. */
  close(): void {
    for (const running of this.#calls) running.abort();
  }
}
