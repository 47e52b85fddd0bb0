import { type Send, warningTexts } from '../kit/server.ts';

/** Sends requests to the address of a `kubectl proxy`. */
export const through =
  (proxy: string): Send =>
  async (method, path, body, headers = {}) => {
    const text = body === undefined ? undefined : typeof body === 'string' ? body : JSON.stringify(body);
    const response = await fetch(proxy + path, {
      method,
      headers: { ...(text === undefined ? {} : { 'content-type': 'application/json' }), ...headers },
      ...(text === undefined ? {} : { body: text }),
      signal: AbortSignal.timeout(30_000),
    });
    const answer = await response.text();
    const warning = response.headers.get('warning');
    const warnings = warning === null ? [] : warningTexts(warning);
    return { code: response.status, warnings, body: answer.startsWith('{') ? JSON.parse(answer) : answer };
  };
