import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

export const TOKEN = 'a-token-of-the-benchmark';
/** A request without a response for this long has failed. */
const TIMEOUT_MS = 10_000;

/** An HTTP/1.1 client with persistent connections that never retries, so that every failure is counted. */
export class ApiClient {
  readonly #agent = new Agent({ keepAlive: true, rejectUnauthorized: false });

  /** Returns the response, with status 0 if the connection failed or the request timed out. */
  async send(method: string, url: string, body?: object): Promise<{ readonly status: number; readonly body: string }> {
    try {
      const response = await this.#open(url, { method, body, signal: AbortSignal.timeout(TIMEOUT_MS) });
      return { status: response.statusCode ?? 0, body: await text(response) };
    } catch (error) {
      return { status: 0, body: String(error) };
    }
  }

  /** Returns the lines of a streamed response. Errors: connection errors. */
  async *lines(url: string, signal: AbortSignal): AsyncIterable<string> {
    yield* createInterface({ input: await this.#open(url, { method: 'GET', signal }) });
  }

  close(): void {
    this.#agent.destroy();
  }

  async #open(
    url: string,
    { body, ...options }: { readonly method: string; readonly body?: object | undefined; readonly signal: AbortSignal },
  ): Promise<IncomingMessage> {
    const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' };
    const sent = request(url, { ...options, headers, agent: this.#agent });
    sent.on('error', () => undefined); // After the response has begun, its body reports the failure.
    const [response] = (await once(sent.end(body && JSON.stringify(body)), 'response')) as [IncomingMessage];
    return response;
  }
}
