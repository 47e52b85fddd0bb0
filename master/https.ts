import { type RequestOptions, request } from 'node:https';
import { readBody, receiveResponse } from '../client/http-response.ts';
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
  const { response } = await receiveResponse(sent.end(body));
  const localAddress = response.socket.localAddress ?? '';
  const text = (await readBody(response, MASTER_LIMITS.responseBytes)).toString();
  return { status: response.statusCode ?? 0, text, localAddress };
}
