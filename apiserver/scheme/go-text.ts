import { goJson } from '../errors.ts';
import { readJson, sortedJson } from './exact-json.ts';
import type { Json } from './json.ts';

/** Returns a scalar as Go's %v prints it, and a list or map as JSON with sorted keys. */
export function goText(value: Json): string {
  if (typeof value === 'object') return goJson(withSortedKeys(value));
  return typeof value === 'number' && !Number.isSafeInteger(value) ? goFloat(value) : String(value);
}

/** Returns a float as Go's %v prints it: with an exponent from a million on. */
export function goFloat(value: number): string {
  const [digits, exponent] = value.toExponential().split('e');
  const power = Number(exponent);
  if (power >= -4 && power < 6) return String(value);
  return `${digits}e${power < 0 ? '-' : '+'}${String(Math.abs(power)).padStart(2, '0')}`;
}

/** Returns a value with sorted keys, for an error that prints it as Go prints a map. */
export const withSortedKeys = (value: Json): Json => (typeof value === 'object' ? readJson(sortedJson(value)) : value);
