/** Settings of k3s that have another name here. */
const K3S_NAMES: ReadonlyMap<string, string> = new Map([
  ['cluster-init', 'init'],
  ['config', 'config-file'],
  ['server', 'join'],
  ['service-cidr', 'service-cluster-ip-range'],
]);

/** Returns ` (Did you mean …?)` if one of the names is close to the word, ignoring case; otherwise ''. */
export function suggestion(word: string, names: readonly string[], prefix = ''): string {
  const longest = Math.max(2, Math.floor(word.length / 3));
  const lower = word.toLowerCase();
  const editsTo = (name: string): number => (name.startsWith(lower) && word.length > 2 ? 1 : edits(lower, name));
  const near = names
    .map((name) => ({ name, edits: editsTo(name.toLowerCase()) }))
    .filter((each) => each.edits <= Math.min(longest, each.name.length - 1))
    .sort((a, b) => a.edits - b.edits);
  const best = names.find((name) => name === K3S_NAMES.get(word)) ?? near[0]?.name;
  return best === undefined ? '' : ` (Did you mean ${prefix}${best}?)`;
}

/** Returns the edit distance, counting insertions, deletions, substitutions and swaps of adjacent letters. */
function edits(from: string, to: string): number {
  let before: readonly number[] = [];
  let row: readonly number[] = Array.from({ length: to.length + 1 }, (_, i) => i);
  for (let i = 1; i <= from.length; i++) {
    const next = [i];
    for (let j = 1; j <= to.length; j++) {
      const isSame = from[i - 1] === to[j - 1];
      const isSwapped = i > 1 && j > 1 && from[i - 1] === to[j - 2] && from[i - 2] === to[j - 1];
      next.push(
        Math.min(
          (row[j] ?? 0) + 1,
          (next[j - 1] ?? 0) + 1,
          (row[j - 1] ?? 0) + (isSame ? 0 : 1),
          isSwapped ? (before[j - 2] ?? 0) + 1 : Number.POSITIVE_INFINITY,
        ),
      );
    }
    before = row;
    row = next;
  }
  return row[to.length] ?? 0;
}
