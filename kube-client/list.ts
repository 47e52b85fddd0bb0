import { KUBE_CLIENT_LIMITS } from './limits.ts';

/** Returns the object or list at a path, or undefined if it does not exist. */
export type Read = <T>(path: string) => Promise<T | undefined>;

interface Page<T> {
  readonly metadata?: { readonly continue?: string };
  readonly items?: readonly T[];
}

/** Reads a list in pages, and retains only the defined results of `keep`. Errors: those of `read`. */
export async function listAs<T, Kept>(read: Read, path: string, keep: (item: T) => Kept | undefined): Promise<Kept[]> {
  const first = `${path}${path.includes('?') ? '&' : '?'}limit=${KUBE_CLIENT_LIMITS.pageItems}`;
  const kept: Kept[] = [];
  for (let next = first; ; ) {
    const page: Page<T> = (await read(next)) ?? {};
    kept.push(...(page.items ?? []).map((item) => keep(item)).filter((item) => item !== undefined));
    if (!page.metadata?.continue) return kept;
    next = `${first}&continue=${encodeURIComponent(page.metadata.continue)}`;
  }
}

/** Reads a list in pages. Errors: those of `read`. */
export const listAll = <T>(read: Read, path: string): Promise<T[]> => listAs(read, path, (item: T) => item);
