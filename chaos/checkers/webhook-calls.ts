import type { Violations } from './operation.ts';

/** One call of an admission webhook. */
export interface WebhookCall {
  readonly webhook: string;
  /** Identifies the client's request. */
  readonly request: string;
  /** The resourceVersion of the stored object. Empty for a create. */
  readonly oldVersion: string;
}

/**
 * Checks that a request calls a webhook again only for a newer version of its own object. It holds while nothing but
 * the status of CRDs, namespaces and quotas changes.
 */
export function checkSingleCalls(calls: readonly WebhookCall[]): Violations {
  const counts = new Map<string, number>();
  for (const { webhook, request, oldVersion } of calls) {
    const text = `request ${request} calls ${webhook}${oldVersion === '' ? '' : ` for version ${oldVersion}`}`;
    counts.set(text, (counts.get(text) ?? 0) + 1);
  }
  return [...counts].filter(([, count]) => count > 1).map(([text, count]) => `${text} ${count} times`);
}
