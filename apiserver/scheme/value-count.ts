import { ApiError } from '../errors.ts';
import type { Json } from './json.ts';
import { endOfString } from './json-source.ts';

/**
 * Every stage of a write takes time in proportion to the values of the object, that is, its fields and list items at any
 * depth. Limiting their number keeps each stage short.
 */

/** The 413 for a body or an object with more than `limit` values. */
export class TooManyValues extends ApiError {
  constructor(limit: number) {
    super(413, 'RequestEntityTooLarge', `Request entity too large: limit is ${limit} fields and list items`);
  }
}

/** Returns the number of fields and list items in a value. */
export function countValues(value: Json | undefined): number {
  if (typeof value !== 'object' || value === null) return 0;
  let count = 0;
  if (Array.isArray(value)) for (const item of value) count += 1 + countValues(item);
  else for (const name in value) count += 1 + countValues(value[name]);
  return count;
}

/** Like `countValues` for a JSON text, which need not be valid. Repeated names count. */
export function countJsonValues(text: string): number {
  let count = 0;
  let previous = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code <= 0x20) continue;
    // `[` and `{` precede a first value unless their closing bracket follows, whose code is greater by two.
    if (code === 0x2c || ((previous === 0x5b || previous === 0x7b) && code !== previous + 2)) count++;
    if (code === 0x22) i = endOfString(text, i);
    previous = code;
  }
  return count;
}
