import type { Failure } from './contract.ts';

/** The storage key of the credential that only pages on this port can read. The cookie is the other credential. */
const KEY = 'console-key';

/** The key of the session whose user this tab names. With the cookie of a later sign-in, the server rejects it. */
let key = '';
let reads = new AbortController();

/** A failed request, with its HTTP status. The status is 0 if the server did not respond. */
export class RequestError extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

async function request<T>(path: string, init: RequestInit): Promise<T> {
  const used = key;
  const headers = { ...init.headers, 'x-console-key': used };
  const response = await fetch(path, { ...init, headers }).catch(() => undefined);
  const answer: unknown = await response?.json().catch(() => undefined);
  if (init.signal?.aborted) return new Promise(() => {});
  if (response === undefined || answer === undefined)
    throw new RequestError(0, 'The console does not answer. Is `keelson` still running?');
  if (response.ok) return answer as T;
  if (response.status === 401 && used === key) dispatchEvent(new Event('signed-out'));
  throw new RequestError(response.status, (answer as Failure).message);
}

/** Reads from the console's server. Errors: RequestError. */
export function get<T>(path: string, query: Readonly<Record<string, string>> = {}): Promise<T> {
  const text = new URLSearchParams(query).toString();
  return request(text === '' ? path : `${path}?${text}`, { signal: reads.signal });
}

/** Abandons the pending reads. They never settle, so a view that is gone cannot change the page. */
export function cancelReads(): void {
  reads.abort();
  reads = new AbortController();
}

/** Sends a POST request to the console's server. Errors: RequestError. */
export function post<T>(path: string, body: unknown = {}): Promise<T> {
  return request(path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
}

/** Makes this tab use the browser's latest session, and reports whether there is one. */
export function adoptSession(): boolean {
  key = localStorage.getItem(KEY) ?? '';
  return key !== '';
}

/** Signs this browser in with the code of a link or with a bearer token. Errors: RequestError. */
export async function signIn(proof: { readonly code: string } | { readonly token: string }): Promise<void> {
  adoptSession(); // the server ends the session that this one replaces
  localStorage.setItem(KEY, (await post<{ readonly key: string }>('/api/sign-in', proof)).key);
}

export async function signOut(): Promise<void> {
  await post('/api/sign-out');
  localStorage.removeItem(KEY);
}

/** Reports whether the error means that this browser has no session. */
export const isSignedOut = (error: unknown): boolean => error instanceof RequestError && error.status === 401;

export const isNotFound = (error: unknown): boolean => error instanceof RequestError && error.status === 404;
