import type { Failure } from './contract.ts';

/** The storage key of the credential that only pages on this port can read. The cookie is the other credential. */
const KEY = 'console-key';

/** A failed request, with its HTTP status. The status is 0 if the server did not respond. */
export class RequestError extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

async function request<T>(method: 'GET' | 'POST', path: string, body?: unknown): Promise<T> {
  const headers = {
    'x-console-key': localStorage.getItem(KEY) ?? '',
    ...(body !== undefined && { 'content-type': 'application/json' }),
  };
  const response = await fetch(path, {
    method,
    headers,
    ...(body !== undefined && { body: JSON.stringify(body) }),
  }).catch(() => {
    throw new RequestError(0, 'The console does not answer. Is `keelson` still running?');
  });
  const answer = (await response.json().catch(() => ({}))) as T | Failure;
  if (response.ok) return answer as T;
  throw new RequestError(response.status, (answer as Failure).message ?? response.statusText);
}

/** Reads from the console's server. Errors: RequestError. */
export function get<T>(path: string, query: Readonly<Record<string, string>> = {}): Promise<T> {
  const text = new URLSearchParams(query).toString();
  return request('GET', text === '' ? path : `${path}?${text}`);
}

/** Sends a POST request to the console's server. Errors: RequestError. */
export function post<T>(path: string, body: unknown = {}): Promise<T> {
  return request('POST', path, body);
}

/** Signs this browser in with the code of a link or with a bearer token. Errors: RequestError. */
export async function signIn(proof: { readonly code: string } | { readonly token: string }): Promise<void> {
  const { key } = await post<{ readonly key: string }>('/api/sign-in', proof);
  localStorage.setItem(KEY, key);
}

export async function signOut(): Promise<void> {
  await post('/api/sign-out');
  forgetSession();
}

/** Reports whether the error means that this browser has no session. */
export const isSignedOut = (error: unknown): boolean => error instanceof RequestError && error.status === 401;

export const isNotFound = (error: unknown): boolean => error instanceof RequestError && error.status === 404;

/** Deletes this browser's credentials and reports whether it had any. */
export function forgetSession(): boolean {
  const had = localStorage.getItem(KEY) !== null;
  localStorage.removeItem(KEY);
  return had;
}
