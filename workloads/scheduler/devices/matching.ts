import type { Budget } from './budget.ts';

/** Needs `count` units in total from the slots with these keys. */
interface Consumer<Key> {
  readonly count: number;
  readonly keys: readonly Key[];
}

/** Reports whether slots of the given sizes can serve all consumers. It is a bipartite matching by augmenting paths. */
export function canMatch<Key>(
  consumers: readonly Consumer<Key>[],
  sizes: ReadonlyMap<Key, number>,
  budget: Budget,
): boolean {
  const holders = new Map<Key, Consumer<Key>[]>();

  const takeFree = (consumer: Consumer<Key>, key: Key): boolean => {
    const own = holders.get(key) ?? [];
    if (own.length >= (sizes.get(key) ?? 0)) return false;
    own.push(consumer);
    holders.set(key, own);
    return true;
  };

  /** Gets a consumer one more unit, if necessary by moving others. */
  const augment = (consumer: Consumer<Key>, visited: Set<Consumer<Key> | Key>): boolean => {
    budget.step();
    if (visited.has(consumer)) return false;
    visited.add(consumer);
    if (consumer.keys.some((key) => takeFree(consumer, key))) return true;
    for (const key of consumer.keys) {
      if (visited.has(key)) continue;
      visited.add(key);
      const own = holders.get(key) ?? [];
      const moved = own.findIndex((holder) => augment(holder, visited));
      if (moved < 0) continue;
      own[moved] = consumer;
      return true;
    }
    return false;
  };

  for (const consumer of consumers)
    for (let i = 0; i < consumer.count; i++) if (!augment(consumer, new Set())) return false;
  return true;
}
