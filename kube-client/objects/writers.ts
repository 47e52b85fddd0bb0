import { isDeepStrictEqual } from 'node:util';
import type { ManagedFields, StoredObject } from './stored-object.ts';

/** A managedFields entry that this version added or updated. */
export interface Writer {
  readonly manager: string;
  readonly operation: string;
  readonly subresource: string;
  /** An ISO 8601 timestamp in whole seconds. */
  readonly time: string;
}

/**
 * Returns the managers that wrote a version: those whose managedFields entry is new or has a new time. Times are whole
 * seconds, so a second write within one is recognized by its manager owning a value that changed. A write that only
 * removes fields leaves no trace, and has no known writer.
 */
export function writersOf(object: StoredObject, before: StoredObject | undefined): readonly Writer[] {
  const all = object.metadata.managedFields ?? [];
  const idOf = (entry: ManagedFields): string =>
    JSON.stringify([entry.manager, entry.operation, entry.subresource, entry.time]);
  const old = new Set((before?.metadata.managedFields ?? []).map(idOf));
  const renewed = all.filter((entry) => !old.has(idOf(entry)));
  const candidates = renewed.length > 0 ? renewed : all.filter(({ fieldsV1 }) => ownsChange(fieldsV1, before, object));
  const newest = candidates.reduce((latest, { time = '' }) => (time > latest ? time : latest), '');
  return candidates
    .filter(({ time = '' }) => time === newest)
    .map(({ manager = '', operation = '', subresource = '', time = '' }) => ({
      manager,
      operation,
      subresource,
      time,
    }));
}

/** Reports whether a field set contains a scalar or list that was added or changed. */
function ownsChange(fields: unknown, before: unknown, after: unknown): boolean {
  if (!isRecord(fields) || after === undefined || isDeepStrictEqual(before, after)) return false;
  const steps = Object.entries(fields);
  if (steps.length === 0) return !isRecord(after);
  return steps.some(([step, below]) => ownsChange(below, childOf(before, step), childOf(after, step)));
}

/** Follows one step of a field set: `f:NAME`, `k:{KEYS}` or `v:VALUE`. */
function childOf(value: unknown, step: string): unknown {
  const text = step.slice(2);
  if (step.startsWith('f:')) return isRecord(value) && Object.hasOwn(value, text) ? value[text] : undefined;
  if (!Array.isArray(value) || !/^[kv]:/.test(step)) return undefined;
  const wanted: unknown = JSON.parse(text);
  return value.find((item: unknown) =>
    isRecord(wanted) && isRecord(item)
      ? Object.entries(wanted).every(([name, key]) => item[name] === key)
      : item === wanted,
  );
}

export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
