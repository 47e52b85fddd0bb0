import { editDistance } from '../base/edit-distance.ts';
import { K3S_NAMES } from './k3s-names.ts';

/** Returns ` (Did you mean …?)` if one of the names is close to the word, ignoring case; otherwise ''. */
export function suggestion(word: string, names: readonly string[], prefix = ''): string {
  const longest = Math.max(2, Math.floor(word.length / 3));
  const lower = word.toLowerCase();
  const editsTo = (name: string): number => (name.startsWith(lower) && word.length > 2 ? 1 : editDistance(lower, name));
  const near = names
    .map((name) => ({ name, edits: editsTo(name.toLowerCase()) }))
    .filter((each) => each.edits <= Math.min(longest, each.name.length - 1))
    .sort((a, b) => a.edits - b.edits);
  const best = names.find((name) => name === K3S_NAMES.get(word)) ?? near[0]?.name;
  return best === undefined ? '' : ` (Did you mean ${prefix}${best}?)`;
}
