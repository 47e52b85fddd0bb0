import { byName } from '../apiserver/scheme/lists.ts';

/** Lookups in lists whose length a user chooses. A search for each item of another list would be quadratic. */

/** Returns a function that calls `derive` once for each object or list, which must not change afterwards. */
export function memoize<K extends object, V>(derive: (key: K) => V): (key: K) => V {
  const known = new WeakMap<K, V>();
  return (key) => {
    let value = known.get(key);
    if (value === undefined) known.set(key, (value = derive(key)));
    return value;
  };
}

/** A list of at most this length is searched, which costs less than an index. */
export const SHORT_LIST = 16;

interface Named {
  readonly name?: string | undefined;
}

const indexOf = memoize((items: readonly Named[]) => byName(items));

/** Returns the first item with a name. A long list is indexed on first use, and must not change afterwards. */
export function findNamed<T extends Named>(items: readonly T[] = [], name: string): T | undefined {
  if (items.length <= SHORT_LIST) return items.find((item) => item.name === name);
  return indexOf(items).get(name) as T | undefined;
}
