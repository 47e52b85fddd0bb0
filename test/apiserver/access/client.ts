import { Agent, request } from 'node:https';

/** One request. `path` includes the query and is sent exactly as written. */
export interface Probe {
  readonly method: string;
  readonly path: string;
  readonly body?: object | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** A client of an API server on 127.0.0.1. */
export class RawClient {
  readonly #port: number;
  readonly #agent = new Agent({ keepAlive: true, rejectUnauthorized: false });

  constructor(port: number) {
    this.#port = port;
  }

  /** Returns the status code and the body. A watch is closed after its headers. */
  send({ method, path, body, headers }: Probe, token: string | undefined): Promise<{ code: number; text: string }> {
    const text = body === undefined ? '' : JSON.stringify(body);
    const all = {
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
      'content-length': String(Buffer.byteLength(text)),
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      ...headers,
    };
    return new Promise((resolve, reject) => {
      const options = { host: '127.0.0.1', port: this.#port, agent: this.#agent, timeout: 60_000 };
      const sent = request({ ...options, method, path, headers: all }, (response) => {
        const code = response.statusCode ?? 0;
        if (code === 200 && path.includes('watch')) {
          response.destroy();
          return resolve({ code, text: '' });
        }
        const parts: Buffer[] = [];
        response.on('data', (part: Buffer) => parts.push(part)).on('error', reject);
        response.on('end', () => resolve({ code, text: Buffer.concat(parts).toString() }));
      });
      sent.on('timeout', () => sent.destroy(new Error('no answer within a minute')));
      sent.on('error', (error) => reject(new Error(`${method} ${path}: ${error.message}`)));
      sent.end(text);
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}
