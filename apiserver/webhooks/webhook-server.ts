import type { WebhookTarget } from './kubeconfig-file.ts';
import type { Answer } from './outbound.ts';
import { postJson } from './post.ts';

/** One webhook that a kubeconfig names. */
export class WebhookServer {
  readonly #target: WebhookTarget;
  readonly #calls = new Set<AbortController>();

  constructor(target: WebhookTarget) {
    this.#target = target;
  }

  /** Posts JSON and returns the response, whatever its status. Errors: CallFailure. */
  async post(body: Buffer | string, timeoutMs: number): Promise<Answer> {
    const { renewed, certificate, ...peer } = this.#target;
    const target = { ...peer, ...certificate, ...renewed() };
    const running = new AbortController();
    this.#calls.add(running);
    try {
      return await postJson(target, body, { timeoutMs, signal: running.signal });
    } finally {
      this.#calls.delete(running);
    }
  }

  /** Cancels the calls in flight. */
  close(): void {
    for (const running of this.#calls) running.abort();
  }
}
