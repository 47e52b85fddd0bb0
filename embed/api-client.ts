import { Agent, request } from 'node:https';
import { trustOptions } from '../client/trust.ts';
import { EMBED_LIMITS } from './limits.ts';

export interface ApiAnswer {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

/** A client of one API server for this program's own requests, with an administrator's certificate. */
export interface ApiClient {
  /** Sends a request. An error status is returned as a response. Errors: network errors and timeouts. */
  send(method: string, path: string, body?: { readonly type: string; readonly text: string }): Promise<ApiAnswer>;
  close(): void;
}

export function apiClient(
  url: string,
  credentials: { readonly ca: string; readonly cert: string; readonly key: string },
): ApiClient {
  const agent = new Agent({ keepAlive: true, maxSockets: 4, ...credentials, ...trustOptions(credentials.ca) });
  return {
    send: (method, path, body) =>
      new Promise((resolve, reject) => {
        const headers = { accept: 'application/json', ...(body === undefined ? {} : { 'content-type': body.type }) };
        const signal = AbortSignal.timeout(EMBED_LIMITS.requestMs);
        const sent = request(new URL(path, url), { method, headers, agent, signal }, (response) => {
          const chunks: Buffer[] = [];
          response.on('data', (chunk: Buffer) => chunks.push(chunk));
          response.on('error', reject);
          response.on('end', () => resolve({ status: response.statusCode ?? 0, body: parsed(Buffer.concat(chunks)) }));
        });
        sent.on('error', reject);
        sent.end(body?.text);
      }),
    close: () => agent.destroy(),
  };
}

function parsed(bytes: Buffer): ApiAnswer['body'] {
  try {
    return JSON.parse(bytes.toString('utf8')) as ApiAnswer['body'];
  } catch {
    return { message: bytes.toString('utf8', 0, 500) };
  }
}
