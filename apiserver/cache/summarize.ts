import { findProperty, propertiesOf, textAt } from '../scheme/json-bytes.ts';
import type { SummaryRules } from '../scheme/summary-rules.ts';
import { metadataStart } from '../store/served-bytes.ts';
import type { CachedObject } from './types.ts';

/** Reports whether an object is its own summary. */
export const staysWhole = (object: CachedObject, { isWhole }: SummaryRules): boolean =>
  isWhole?.(object, (field) => textAt(object.bytes, [field])) === true;

/** Returns an object's summary in the served form, without decoding the object. */
export function summarize(object: CachedObject, rules: SummaryRules): Buffer {
  const { bytes } = object;
  if (object.isSummary || staysWhole(object, rules)) return bytes;
  const start = metadataStart(bytes);
  const members = [`${bytes.toString('latin1', 0, start)}{${metadataMembers(bytes, start, rules)}}`];
  members.push(...pickMembers(bytes, 0, rules.fields));
  for (const field of rules.keysOf ?? []) {
    const map = findProperty(bytes, 0, field);
    if (map !== undefined)
      members.push(`"${field}":{${propertiesOf(bytes, map.start).map(({ name }) => `"${name}":""`)}}`);
  }
  return Buffer.from(`${members}}`, 'latin1');
}

function metadataMembers(bytes: Buffer, at: number, { annotations }: SummaryRules): readonly string[] {
  return propertiesOf(bytes, at).flatMap(({ name, start, end }) => {
    if (name === 'managedFields') return [];
    if (name !== 'annotations') return [`"${name}":${bytes.toString('latin1', start, end)}`];
    const kept = pickMembers(bytes, start, annotations);
    return kept.length === 0 ? [] : [`"annotations":{${kept}}`];
  });
}

function pickMembers(bytes: Buffer, at: number, names: readonly string[] = []): readonly string[] {
  return names.flatMap((name) => {
    const value = findProperty(bytes, at, name);
    return value === undefined ? [] : [`"${name}":${bytes.toString('latin1', value.start, value.end)}`];
  });
}
