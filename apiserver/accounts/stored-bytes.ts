import type { Authors, CachedBytes } from './authors.ts';

/** The stored bytes of the rows of one table: those that a cache holds, and those that only their authors' tallies show. */
export interface TableBytes {
  readonly stored: Map<string, number>;
  readonly added: Map<string, number>;
}

export type StoredBytes = Readonly<Record<'users' | 'namespaces' | 'resources', TableBytes>>;

const USER = 'user ';

/** Sums up what this server knows about the stored bytes. */
export function sumStoredBytes(cached: CachedBytes, authors: Authors): StoredBytes {
  const table = (): TableBytes => ({ stored: new Map(), added: new Map() });
  const users = table();
  const namespaces = table();
  const resources = table();
  for (const [resource, byNamespace] of cached) {
    for (const [namespace, sizeBytes] of byNamespace) {
      addTo(namespaces.stored, namespace, sizeBytes);
      addTo(resources.stored, resource, sizeBytes);
    }
  }
  for (const { resource, namespace, sizeBytes } of authors.uncached(cached)) {
    addTo(namespaces.added, namespace, sizeBytes);
    addTo(resources.added, resource, sizeBytes);
  }
  for (const [author, sizeBytes] of authors.totals)
    if (author.startsWith(USER)) users.added.set(author.slice(USER.length), sizeBytes);
  return { users, namespaces, resources };
}

export function addTo(sums: Map<string, number>, name: string, sizeBytes: number): void {
  sums.set(name, (sums.get(name) ?? 0) + sizeBytes);
}
