import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { type RequestOptions, request } from 'node:https';
import { MASTER_LIMITS } from './limits.ts';

/** A whole response, and the address from which the request was sent. */
export interface Response {
  readonly status: number;
  readonly text: string;
  readonly localAddress: string;
}

/** Sends one request on a new connection, within a deadline. Errors: connection errors. */
export async function exchange(url: string, options: RequestOptions, body = ''): Promise<Response> {
  const sent = request(url, { ...options, agent: false, signal: AbortSignal.timeout(MASTER_LIMITS.callMs) });
  sent.on('error', () => undefined); // After the response has begun, its body reports the failure.
  const [response] = (await once(sent.end(body), 'response')) as [IncomingMessage];
  const localAddress = response.socket.localAddress ?? '';
  let text = '';
  for await (const chunk of response.setEncoding('utf8')) {
    text += chunk;
    if (text.length > MASTER_LIMITS.responseBytes) throw new Error('the response is too large');
  }
  return { status: response.statusCode ?? 0, text, localAddress };
}
