/**
 * Orders versions as Kubernetes prefers them: stable before beta before alpha, the higher number first, and names of
 * any other form last, alphabetically. Source: apimachinery pkg/version CompareKubeAwareVersionStrings.
 */
export function compareVersions(a: string, b: string): number {
  const left = partsOf(a);
  const right = partsOf(b);
  if (left === undefined || right === undefined) {
    return left === right ? (a < b ? -1 : a > b ? 1 : 0) : left === undefined ? 1 : -1;
  }
  for (const [i, value] of left.entries()) {
    const difference = (right[i] as number) - value;
    if (difference !== 0) return difference;
  }
  return 0;
}

/** Stability (2 stable, 1 beta, 0 alpha), major, minor. */
function partsOf(version: string): readonly number[] | undefined {
  const match = /^v(\d+)(?:(alpha|beta)(\d+))?$/.exec(version);
  if (match === null) return undefined;
  const stability = match[2] === undefined ? 2 : match[2] === 'beta' ? 1 : 0;
  return [stability, Number(match[1]), Number(match[3] ?? 0)];
}
