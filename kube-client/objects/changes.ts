import { isDeepStrictEqual } from 'node:util';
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
  const [old, now] = [byLabel(before), byLabel(after)];
  if (old !== undefined && now !== undefined) {
    for (const label of new Set([...now.keys(), ...old.keys()]))
      compare(old.get(label), now.get(label), `${path}[${label}]`, changes);
    return;
  }
  changes.push({
    path,
    ...(before !== undefined && { before: shortened(before) }),
    ...(after !== undefined && { after: shortened(after) }),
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

function shortened(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > KUBE_CLIENT_LIMITS.maxValueLength
    ? `${text.slice(0, KUBE_CLIENT_LIMITS.maxValueLength)}…`
    : text;
}
