/**
 * Returns a sublist of `faults` that still fails and from which no single fault can be removed. The last fault is tried
 * alone first, because a run stops at its first failure, and again at the end, because timing can hide a failure once.
 */
export async function reduce<T>(
  faults: readonly T[],
  fails: (faults: readonly T[]) => Promise<boolean>,
): Promise<readonly T[]> {
  if (faults.length < 2) return faults;
  if (await fails(faults.slice(-1))) return faults.slice(-1);
  let needed = faults;
  for (const fault of faults) {
    const rest = needed.filter((other) => other !== fault);
    const wasTried = rest.length === 1 && rest[0] === faults.at(-1);
    if (rest.length > 0 && !wasTried && (await fails(rest))) needed = rest;
  }
  const isLastEnough = needed.length > 1 && (await fails(needed.slice(-1)));
  return isLastEnough ? needed.slice(-1) : needed;
}
