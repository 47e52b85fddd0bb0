/** Searches in lists whose length a client chooses. A search per item would make the cost of a request quadratic. */

/** Reports for each key whether an earlier key is equal to it. */
export function repeats(keys: readonly unknown[]): readonly boolean[] {
  const seen = new Set<unknown>();
  return keys.map((key) => seen.size === seen.add(key).size);
}

/** Groups items by key, in the order of the list. */
export function groupBy<T, K>(items: readonly T[], keyOf: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

/** Returns the first item of each name. */
export function byName<T extends { readonly name?: string | undefined }>(
  items: readonly T[] | null | undefined,
): ReadonlyMap<string | undefined, T> {
  const named = new Map<string | undefined, T>();
  for (const item of items ?? []) if (!named.has(item.name)) named.set(item.name, item);
  return named;
}

const SHORT_LIST = 16;
const indexes = new WeakMap<readonly unknown[], ReadonlySet<unknown>>();

/** Like `list.includes(value)`, but indexes a long list on first use. The list must not change afterwards. */
export function isAmong<T>(list: readonly T[], value: T): boolean {
  if (list.length <= SHORT_LIST) return list.includes(value);
  let index = indexes.get(list);
  if (index === undefined) indexes.set(list, (index = new Set(list)));
  return index.has(value);
}
