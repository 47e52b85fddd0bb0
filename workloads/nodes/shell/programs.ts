import { calculate, holds } from './expressions.ts';

/** The regular files that a script sees. Only their existence is known, not their content. */
export interface Files {
  /** Returns undefined if it is unknown whether the file exists. */
  has(path: string): boolean | undefined;
  set(path: string, exists: boolean): void;
  /** Called when an unknown program runs, which may change any file. */
  forget(): void;
}

/** The effect of a program. */
export interface Result {
  readonly exitCode: number;
  /** Infinity: it never exits. */
  readonly runMs: number;
  /** Undefined if it is unknown. */
  readonly output: string | undefined;
}

const DONE: Result = { exitCode: 0, runMs: 0, output: '' };
const UNIT_MS: Readonly<Record<string, number>> = { '': 1000, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const MAX_SEQUENCE = 1000;

/** Returns the effect of a standard utility, or undefined if it is unknown. An unknown argument is undefined. */
export function resultOf(name: string, words: readonly (string | undefined)[], files: Files): Result | undefined {
  const args = words.filter((word) => word !== undefined);
  const isKnown = args.length === words.length;
  switch (name) {
    case 'true':
    case ':':
    case 'trap':
    case 'cd':
      return DONE;
    case 'mkdir':
      files.forget();
      return DONE;
    case 'false':
      return { ...DONE, exitCode: 1 };
    case 'echo':
      // Shells differ in their options and escapes.
      return { ...DONE, output: isKnown && !/^-|\\/.test(args.join(' ')) ? `${args.join(' ')}\n` : undefined };
    case 'printf':
    case 'date':
      return { ...DONE, output: undefined };
    case 'env':
      return words.length === 0 ? { ...DONE, output: undefined } : undefined;
    case 'tail':
      if (!args.some((arg) => /^-[fF]$/.test(arg))) return undefined;
      return { ...DONE, runMs: Number.POSITIVE_INFINITY, output: args.includes('/dev/null') ? '' : undefined };
    default:
      return isKnown ? computed(name, args, files) : undefined;
  }
}

function computed(name: string, args: readonly string[], files: Files): Result | undefined {
  switch (name) {
    case 'sleep':
      return sleep(args);
    case 'test':
    case '[':
    case '[[': {
      const result = holds(name === 'test' ? args : args.slice(0, -1), (path) => files.has(path));
      return result === undefined ? undefined : { ...DONE, exitCode: result ? 0 : 1 };
    }
    case 'expr': {
      const value = calculate(args);
      return value === undefined ? undefined : { ...DONE, exitCode: value === 0 ? 1 : 0, output: `${value}\n` };
    }
    case 'seq': {
      const [first = 0, last = 0] = (args.length === 1 ? ['1', ...args] : args).map(Number);
      if (!/^\d+(?: \d+)?$/.test(args.join(' ')) || last - first > MAX_SEQUENCE) return undefined;
      return { ...DONE, output: Array.from({ length: last - first + 1 }, (_, i) => `${first + i}\n`).join('') };
    }
    case 'touch':
    case 'rm':
      if (args.some((arg) => arg.startsWith('-') && arg !== '-f')) return undefined;
      for (const path of args) if (path !== '-f') files.set(path, name === 'touch');
      return DONE;
    default:
      return undefined;
  }
}

function sleep(args: readonly string[]): Result | undefined {
  let runMs = 0;
  for (const arg of args) {
    if (/^inf(?:inity)?$/i.test(arg)) return { ...DONE, runMs: Number.POSITIVE_INFINITY };
    const [, amount, unit = ''] = /^(\d+(?:\.\d+)?)([smhd]?)$/.exec(arg) ?? [];
    if (amount === undefined) return undefined;
    runMs += Number(amount) * (UNIT_MS[unit] ?? 0);
  }
  return { ...DONE, runMs };
}
