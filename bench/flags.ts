import { parseArgs } from 'node:util';

/** A mistake in the command line, with a message for the user. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** Converts the text of a flag, which is undefined if the flag is absent. Errors: UsageError. */
type Flag<T> = (given: string | undefined, name: string) => T;

/** Parses a command line. `known` lists the valid positional arguments. Errors: UsageError. */
export function parseFlags<Values>(
  args: readonly string[],
  flags: { readonly [Name in keyof Values]: Flag<Values[Name]> },
  known: readonly string[] | 'any' = [],
): { readonly values: Values; readonly positionals: readonly string[] } {
  const table = Object.entries<Flag<unknown>>(flags);
  const types = table.map(([name, flag]) => [name, { type: flag === isGiven ? 'boolean' : 'string' }] as const);
  try {
    const options = Object.fromEntries(types);
    const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: known.length > 0 });
    if (known !== 'any') checkNames(positionals, known);
    const converted = table.map(([name, flag]) => [name, flag(values[name]?.toString(), name)]);
    return { values: Object.fromEntries(converted) as Values, positionals };
  } catch (error) {
    throw error instanceof TypeError ? new UsageError(error.message) : error;
  }
}

/** Checks that all loads are known. Errors: UsageError. */
export function checkNames(names: readonly string[], known: readonly string[]): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new UsageError(`unknown load "${unknown}" (available: ${known.join(', ')})`);
}

function reject(name: string, expected: string, given: string): never {
  throw new UsageError(`--${name} must be ${expected}, not "${given}"`);
}

const numberFlag =
  (expected: string, isValid: (value: number) => boolean) =>
  <Default extends number | undefined>(fallback: Default): Flag<number | Default> =>
  (given, name) => {
    if (given === undefined) return fallback;
    return Number.isFinite(Number(given)) && isValid(Number(given)) ? Number(given) : reject(name, expected, given);
  };

export const positive = numberFlag('a number above 0', (value) => value > 0);
export const notNegative = numberFlag('a number of at least 0', (value) => value >= 0);

/** Returns a `positive` flag for each default. */
export function positives<Name extends string>(defaults: Record<Name, number>): Record<Name, Flag<number>> {
  const flags = Object.entries<number>(defaults).map(([name, fallback]) => [name, positive(fallback)]);
  return Object.fromEntries(flags);
}

/** Returns a flag that takes one of some words. The first is the default. */
export const oneOf =
  <const Word extends string>(...words: readonly [Word, ...Word[]]): Flag<Word> =>
  (given, name) =>
    given === undefined ? words[0] : (words.find((word) => word === given) ?? reject(name, words.join(' or '), given));

export const anyText: Flag<string | undefined> = (given) => given;
export const isGiven: Flag<boolean> = (given) => given !== undefined;

/** The value of `--save`: undefined for `none`. */
export const saveFolder: Flag<string | undefined> = (given) => (given === 'none' ? undefined : given);
