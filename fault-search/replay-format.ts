import { readText } from '../config/files.ts';
import { UsageError } from '../config/usage-error.ts';
import { upgraded } from '../fault-injection/former-names.ts';
import { isObject, type Json, type JsonObject } from './state/entry.ts';

/** By the command that writes the file. */
const FORMATS = {
  run: { name: 'keelson-chaos-replay', flag: 'replay', usage: 'keelson chaos replay FILE' },
  test: { name: 'keelson-chaos-test', flag: '--replay', usage: 'keelson chaos test --replay FILE -- COMMAND' },
} as const;
type Writer = keyof typeof FORMATS;

/** Returns the contents of a replay file with these fields. */
export const formatReplay = (writer: Writer, fields: object): string =>
  `${JSON.stringify({ format: `${FORMATS[writer].name}/1`, ...fields }, undefined, 2)}\n`;

/** Reads a replay file. `parse` throws a TypeError for an invalid field. Errors: UsageError. */
export function readReplayFile<T>(path: string, writer: Writer, parse: (file: JsonObject) => T): T {
  const { name, flag } = FORMATS[writer];
  const text = readText(path, flag);
  try {
    if (text.trim() === '') throw new TypeError('the file is empty');
    const file = JSON.parse(text) as Json;
    const format = isObject(file) ? String(file['format']) : '';
    if (isObject(file) && format === `${name}/1`) return parse(file);
    const other = Object.values(FORMATS).find((one) => one.name !== name && format.startsWith(`${one.name}/`));
    if (other !== undefined) throw new TypeError(`this file is from another command; use ${other.usage}`);
    throw new TypeError(`not a replay file of this version: "format" must be "${name}/1"`);
  } catch (error) {
    if (error instanceof SyntaxError) throw new UsageError(`${path} is not JSON: ${error.message}`);
    if (error instanceof TypeError) throw new UsageError(`${path}: ${error.message}`);
    throw error;
  }
}

/** Parses the faults of a file, which may have their former names. */
export const parseFaults = <T>(faults: readonly Json[], writer: Writer, parse: (fault: JsonObject) => T): T[] =>
  faults.map((fault, i) => {
    try {
      return parse(upgraded(writer, objectOf(fault, 'a fault')) as JsonObject);
    } catch (error) {
      throw error instanceof TypeError ? new TypeError(`fault ${i + 1}: ${error.message}`) : error;
    }
  });

export function objectOf(value: Json | undefined, what: string): JsonObject {
  if (!isObject(value)) throw new TypeError(`${what} must be an object`);
  return value;
}

export function oneOf<const T extends string | number>(fields: JsonObject, name: string, allowed: readonly T[]): T {
  const found = allowed.find((one) => String(one) === String(fields[name]).toLowerCase());
  if (found === undefined) throw new TypeError(`"${name}" must be one of ${allowed.join(', ')}`);
  return found;
}

export function count(
  fields: JsonObject,
  name: string,
  [min, max]: readonly [number, number] = [1, 1_000_000],
): number {
  const value = fields[name];
  if (typeof value !== 'number' || !Number.isInteger(value) || value < min || value > max)
    throw new TypeError(`"${name}" must be a whole number from ${min} to ${max}`);
  return value;
}
