import { readJson } from '../apiserver/scheme/exact-json.ts';
import { type ApiAnswer, type KubeClient, parseResponse, successOf } from './client.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';
import { StatusError } from './status-error.ts';

/** The status of the error for a server that is not Keelson's, or is too old. */
export const NO_HISTORY = 501;

/** The parameters of a request. Undefined ones are not sent. */
export type PastParameters = Readonly<Record<string, string | undefined>>;

export type PastOperation = 'history' | 'diff' | 'deleted' | 'undelete' | 'revert';

/** A cluster, and the server or archive that knows its past. */
export interface PastCluster {
  readonly api: KubeClient;
  /** Returns the report. Errors: StatusError. */
  ask(operation: PastOperation, parameters: PastParameters): Promise<unknown>;
}

/** Returns a cluster whose own API server knows its past. */
export const servedPast = (api: KubeClient): PastCluster => ({
  api,
  ask: (operation, parameters) => askPast(api, operation, parameters),
});

/** Sends a request about the past, which only Keelson's API server serves. Errors: StatusError. */
export async function askPast(api: KubeClient, operation: PastOperation, parameters: PastParameters): Promise<unknown> {
  const response = await api.sendForText({
    method: operation === 'undelete' ? 'POST' : 'GET',
    path: `/keelson/v1/${operation}?${searchOf(parameters)}`,
    // The attempts of a repeatable request are short, and reading the archive is not.
    repeatable: false,
    timeoutMs: KUBE_CLIENT_LIMITS.pastMs,
  });
  // These reports have whole objects, whose integers can exceed a number.
  if (response.status === 200 && (operation === 'history' || operation === 'diff')) return readJson(response.text);
  const answer = parseResponse(response);
  if (isUnknownPath(answer))
    throw new StatusError(NO_HISTORY, "this API server has no history: it is not Keelson's, or is too old");
  return successOf(answer);
}

/** Returns the parameters as a query. */
export function searchOf(parameters: PastParameters): URLSearchParams {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) if (value !== undefined) query.set(name, value);
  return query;
}

/** kube-apiserver authorizes the path before it looks for it. Keelson does so only for anonymous users. */
function isUnknownPath({ status, body }: ApiAnswer): boolean {
  const { kind, details, message } = (body ?? {}) as Readonly<Record<string, unknown>>;
  if (status === 403)
    return /^forbidden: User "(?!system:anonymous").* cannot \w+ path "\/keelson\//.test(String(message));
  return status === 404 && (kind !== 'Status' || JSON.stringify(details) === '{}');
}
