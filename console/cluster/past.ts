import { ConsoleError } from '../errors.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import { type ApiClient, successOf } from './api-client.ts';

/** Sends a request about the past, which only Keelson's API server serves. Errors: ConsoleError. */
export async function askPast(
  api: ApiClient,
  operation: 'history' | 'diff' | 'deleted' | 'undelete',
  parameters: Readonly<Record<string, string | undefined>>,
): Promise<unknown> {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) if (value !== undefined) query.set(name, value);
  const answer = await api.send({
    method: operation === 'undelete' ? 'POST' : 'GET',
    path: `/keelson/v1/${operation}?${query}`,
    // The attempts of a repeatable request are short, and reading the archive is not.
    repeatable: false,
    timeoutMs: CONSOLE_LIMITS.pastMs,
  });
  const { kind, details } = (answer.body ?? {}) as { readonly kind?: string; readonly details?: object };
  const isUnknownPath = answer.status === 404 && (kind !== 'Status' || JSON.stringify(details) === '{}');
  if (isUnknownPath) throw new ConsoleError(501, "this API server has no history: it is not Keelson's, or is too old");
  return successOf(answer);
}
