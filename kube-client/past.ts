import { type KubeClient, successOf } from './client.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';
import { StatusError } from './status-error.ts';

/** Sends a request about the past, which only Keelson's API server serves. Errors: StatusError. */
export async function askPast(
  api: KubeClient,
  operation: 'history' | 'diff' | 'deleted' | 'undelete' | 'revert',
  parameters: Readonly<Record<string, string | undefined>>,
): Promise<unknown> {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) if (value !== undefined) query.set(name, value);
  const answer = await api.send({
    method: operation === 'undelete' ? 'POST' : 'GET',
    path: `/keelson/v1/${operation}?${query}`,
    // The attempts of a repeatable request are short, and reading the archive is not.
    repeatable: false,
    timeoutMs: KUBE_CLIENT_LIMITS.pastMs,
  });
  const { kind, details } = (answer.body ?? {}) as { readonly kind?: string; readonly details?: object };
  const isUnknownPath = answer.status === 404 && (kind !== 'Status' || JSON.stringify(details) === '{}');
  if (isUnknownPath) throw new StatusError(501, "this API server has no history: it is not Keelson's, or is too old");
  return successOf(answer);
}
