/**
 * Returns a sublist of `faults` that still fails and from which no single fault can be removed. The last fault is tried
 * alone first, because a run stops at its first failure.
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
  return needed;
}
