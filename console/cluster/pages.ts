import { type KubeClient, type ListMetadata, truncationOf } from '../../kube-client/client.ts';
import { KUBE_CLIENT_LIMITS } from '../../kube-client/limits.ts';

/** The memory that is left for the lists of one response, in bytes of JSON. */
export interface Budget {
  leftBytes: number;
}

export interface Listed<T> {
  readonly items: readonly T[];
  /** Set if the budget ended the list. */
  readonly truncated: ReturnType<typeof truncationOf>;
}

/**
 * Reads a list or a table in pages, and keeps what `keep` returns for each page. It reads the first page even if the
 * budget is spent, so that one large kind hides no other. Errors: StatusError.
 */
export async function readPages<Page, T>(
  api: KubeClient,
  path: string,
  options: { readonly accept?: string; readonly budget: Budget; keep(page: Page): readonly T[] },
): Promise<Listed<T>> {
  const { accept, budget, keep } = options;
  const first = `${path}${path.includes('?') ? '&' : '?'}limit=${KUBE_CLIENT_LIMITS.pageItems}`;
  const items: T[] = [];
  for (let next = first; ; ) {
    const page = (await api.get(next, accept)) as Page & { readonly metadata?: ListMetadata };
    const kept = keep(page);
    for (const item of kept) items.push(item);
    budget.leftBytes -= JSON.stringify(kept).length;
    if (!page.metadata?.continue || budget.leftBytes <= 0)
      return { items, truncated: truncationOf(page.metadata, items.length) };
    next = `${first}&continue=${encodeURIComponent(page.metadata.continue)}`;
  }
}
