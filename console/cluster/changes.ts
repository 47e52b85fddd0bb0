import { isDeepStrictEqual } from 'node:util';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { Change, Version } from '../page/contract.ts';
import type { StoredObject } from './stored-object.ts';
import { isRecord, writersOf } from './writers.ts';

/** Fields of every object that the server maintains. Their changes are not shown. */
const KEPT_BY_SERVER = ['metadata.managedFields', 'metadata.resourceVersion', 'metadata.generation'];

/**
 * Returns a version's changes and the managers that made them. `before` is undefined for the first version. Status
 * changes are included only if nothing else changed.
 */
export function versionOf(object: StoredObject, before: StoredObject | undefined): Version {
  const all = before === undefined ? [] : changesBetween(before, object);
  const wanted = all.filter(({ path }) => !/^status\b/.test(path));
  const changes = wanted.length > 0 ? wanted : all;
  return {
    resourceVersion: object.metadata.resourceVersion ?? '',
    writers: writersOf(object, before),
    changes: changes.slice(0, CONSOLE_LIMITS.maxChanges),
    moreChanges: Math.max(0, changes.length - CONSOLE_LIMITS.maxChanges),
    statusOnly: before !== undefined && wanted.length === 0,
  };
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
  return text.length > CONSOLE_LIMITS.maxValueLength ? `${text.slice(0, CONSOLE_LIMITS.maxValueLength)}…` : text;
}
