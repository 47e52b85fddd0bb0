import type { Json } from '../../../apiserver/scheme/json.ts';
import { isArray, isObject } from '../../../apiserver/scheme/json.ts';

/** Letters and digits that make no words. Source: apimachinery pkg/util/rand. */
const ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';

/**
 * A short name for a template: equal templates have the same. `collisions` leads to another one when the first is taken. The text differs from
 * kube-controller-manager's, which prints Go structures; both find a ReplicaSet by its template, never by this name.
 */
export function templateHash(template: unknown, collisions: number | undefined): string {
  const bytes = Buffer.from(`${canonical(template as Json)}${collisions ?? ''}`);
  let hash = 0x811c9dc5;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  return [...String(hash)].map((digit) => ALPHABET[digit.charCodeAt(0) % ALPHABET.length]).join('');
}

/** JSON with sorted keys. */
function canonical(value: Json | undefined): string {
  if (isArray(value)) return `[${value.map(canonical).join(',')}]`;
  if (!isObject(value)) return typeof value === 'bigint' ? String(value) : (JSON.stringify(value) ?? 'null');
  const fields = Object.keys(value).filter((key) => value[key] !== undefined);
  return `{${fields
    .sort()
    .map((key) => `${JSON.stringify(key)}:${canonical(value[key])}`)
    .join(',')}}`;
}
