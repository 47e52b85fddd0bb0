import { boolOf, type Given } from '../flag.ts';
import { rowOf, type Setting, type Table } from '../setting.ts';
import { suggestion } from '../suggest.ts';
import { UsageError } from '../usage-error.ts';

/** A parsed command line. */
export interface GoCommandLine {
  readonly given: Given;
  readonly wantsHelp: boolean;
  readonly wantsVersion: boolean;
}

/**
 * Parses a command line like Go's flag package, which etcd uses: one or two dashes, and `--flag=value` or `--flag
 * value`. A bare switch is true and takes a value only after `=`. The last occurrence wins. Errors: UsageError with
 * Go's or etcd's message.
 */
export function parseGoFlags(table: Table, args: readonly string[]): GoCommandLine {
  const given = new Map<string, string>();
  for (let at = 0; at < args.length; at++) {
    const argument = args[at] ?? '';
    const [, name, equals, text = ''] = /^--?([^-=][^=]*)(=)?([\s\S]*)$/.exec(argument) ?? [];
    if (argument === '--' && at === args.length - 1) break;
    if (name === undefined) throw notAFlag(argument === '--' ? (args[at + 1] ?? '') : argument);
    if (name === 'help' || name === 'h') return { given, wantsHelp: true, wantsVersion: false };
    if (name === 'version' && (equals === undefined || boolOf(text) === true))
      return { given, wantsHelp: false, wantsVersion: true };
    const flag = rowOf(table, name);
    if (flag === undefined) {
      const near = suggestion(name, Object.keys(table), '--');
      throw new UsageError(`flag provided but not defined: -${name}${near}`);
    }
    given.set(
      name,
      textOf({ ...flag, name }, equals === undefined ? undefined : text, () => args[++at]),
    );
  }
  return { given, wantsHelp: false, wantsVersion: false };
}

function notAFlag(argument: string): UsageError {
  const isMisspelt = /^--?[-=]/.test(argument);
  return new UsageError(isMisspelt ? `bad flag syntax: ${argument}` : `'${argument}' is not a valid flag`);
}

function textOf(
  flag: Setting & { readonly name: string },
  text: string | undefined,
  next: () => string | undefined,
): string {
  if (flag.type === 'switch') {
    if (text !== undefined && boolOf(text) === undefined)
      throw new UsageError(`invalid boolean value "${text}" for -${flag.name}: must be true or false`);
    return text ?? 'true';
  }
  const value = text ?? next();
  if (value === undefined) throw new UsageError(`flag needs an argument: -${flag.name}`);
  return value;
}
