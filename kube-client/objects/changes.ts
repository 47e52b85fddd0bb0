import { isDeepStrictEqual } from 'node:util';
import { writeJson } from '../../apiserver/scheme/exact-json.ts';
import { diffHunks } from '../../base/line-diff.ts';
import { KUBE_CLIENT_LIMITS } from '../limits.ts';
import type { StoredObject } from './stored-object.ts';
import { isRecord } from './writers.ts';

/** Fields of every object that the server maintains. Their changes are not shown. */
const KEPT_BY_SERVER = ['metadata.managedFields', 'metadata.resourceVersion', 'metadata.generation'];

/** A field that differs from the previous version. Values are short JSON, and are absent if the field was not set. */
export interface Change {
  readonly path: string;
  readonly before?: string;
  readonly after?: string;
  /** If a changed value is shortened: its removed and added lines, which begin with `-` and `+`. */
  readonly lines?: readonly string[];
}

/** Returns every field that differs, in the order of the newer object. */
export function changesBetween(before: StoredObject, after: StoredObject): readonly Change[] {
  const changes: Change[] = [];
  compare(before, after, '', changes);
  return changes;
}

function compare(before: unknown, after: unknown, path: string, changes: Change[]): void {
  if (KEPT_BY_SERVER.includes(path) || isDeepStrictEqual(before, after)) return;
  if (isRecord(before) && isRecord(after)) {
    for (const name of new Set([...Object.keys(after), ...Object.keys(before)]))
      compare(before[name], after[name], joined(path, name), changes);
    return;
  }
  const old = byLabel(before);
  const now = byLabel(after);
  if (old !== undefined && now !== undefined) {
    for (const label of new Set([...now.keys(), ...old.keys()]))
      compare(old.get(label), now.get(label), `${path}[${label}]`, changes);
    return;
  }
  const [oldText = '', text = ''] = [before, after].map((value): string | undefined => writeJson(value));
  const isLong =
    oldText !== '' && text !== '' && Math.max(oldText.length, text.length) > KUBE_CLIENT_LIMITS.maxValueLength;
  changes.push({
    path,
    ...(before !== undefined && { before: excerpt(oldText, text) }),
    ...(after !== undefined && { after: excerpt(text, oldText) }),
    ...(isLong && { lines: changedLines(before, after) }),
  });
}

const joined = (path: string, name: string): string => {
  const word = /[.[\]]/.test(name) ? `["${name}"]` : name;
  return path === '' || word.startsWith('[') ? `${path}${word}` : `${path}.${word}`;
};

/**
 * Indexes list items by name or type, as for containers, ports and conditions. Returns undefined for any other value.
 */
function byLabel(list: unknown): ReadonlyMap<string, unknown> | undefined {
  if (!Array.isArray(list)) return undefined;
  const labels = list.map((item: unknown) => (isRecord(item) ? (item['name'] ?? item['type']) : undefined));
  if (!labels.every((label) => typeof label === 'string') || new Set(labels).size < labels.length) return undefined;
  return new Map(list.map((item: unknown, i) => [String(labels[i]), item]));
}

function changedLines(before: unknown, after: unknown): readonly string[] {
  const linesOf = (value: unknown): readonly string[] =>
    (typeof value === 'string' ? value : writeJson(value, 1)).split('\n');
  const old = linesOf(before);
  const now = linesOf(after);
  const lines = diffHunks(old, now)
    .flat()
    .flatMap(({ isEqual, a, b }) => {
      if (isEqual) return [];
      const removed = old.slice(...a);
      const added = now.slice(...b);
      return [
        ...removed.map((line, i) => `- ${excerpt(line, added[i])}`),
        ...added.map((line, i) => `+ ${excerpt(line, removed[i])}`),
      ];
    });
  const more = lines.length - KUBE_CLIENT_LIMITS.maxChangedLines;
  return more > 0 ? [...lines.slice(0, -more), `and ${more} more`] : lines;
}

/** Shortens a text to the part in which it first differs from another. */
function excerpt(text: string, other = ''): string {
  const { maxValueLength: length } = KUBE_CLIENT_LIMITS;
  if (text.length <= length) return text;
  let same = 0;
  while (same < text.length && text[same] === other[same]) same++;
  const start = Math.max(0, same - length / 2);
  return `${start > 0 ? '…' : ''}${text.slice(start, start + length)}${start + length < text.length ? '…' : ''}`;
}
