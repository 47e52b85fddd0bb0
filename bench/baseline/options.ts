import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { positive, UsageError } from '../options.ts';

export interface Options {
  /** The folder of the other build, and its command line. */
  readonly checkout: string;
  readonly baseline: string;
  /** The chosen loads. */
  readonly names: readonly string[];
  readonly passes: number;
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly keys: number;
}

/** The names of the loads, by the name of their group. */
export type Groups = Readonly<Record<string, { readonly names: readonly string[] }>>;

export const help = (groups: Groups): string => `keelson bench baseline: this build beside another build of Keelson

  npm run bench -- baseline CHECKOUT [GROUP or LOAD ...] [FLAGS]

  --passes N    number of times that all loads are run, each time on new servers (3)
  --rounds N    pairs of runs of each load in a pass (3)
  --seconds S   duration of a run on warm servers (1)
  --warm-up S   warm-up of each side before each such load (4)
  --keys N      maximum number of keys for growth (1000000)

The exit code is 1 if a row is more than 10 % worse than in CHECKOUT.

${Object.entries(groups)
  .map(([group, { names }]) => `${group}: ${names.join(', ')}\n`)
  .join('')}`;

const FLAGS = {
  passes: { type: 'string', default: '3' },
  rounds: { type: 'string', default: '3' },
  seconds: { type: 'string', default: '1' },
  'warm-up': { type: 'string', default: '4' },
  keys: { type: 'string', default: '1000000' },
} as const;

/** Returns undefined for --help. Errors: UsageError. */
export function optionsOf(args: readonly string[], groups: Groups): Options | undefined {
  if (args.includes('--help')) return undefined;
  const { values, positionals } = parse(args);
  const [checkout, ...named] = positionals;
  if (checkout === undefined) throw new UsageError('name the checkout to compare with');
  const baseline = resolve(checkout, 'dist', 'cli', 'main.js');
  if (!existsSync(baseline)) throw new UsageError(`${checkout} has no build: run "npm run build" there`);
  const all = Object.values(groups).flatMap(({ names }) => names);
  const names = named.length === 0 ? all : named.flatMap((name) => groups[name]?.names ?? name);
  const unknown = names.find((name) => !all.includes(name));
  if (unknown !== undefined) throw new UsageError(`unknown load "${unknown}"; --help lists them`);
  return {
    ...{ checkout, baseline, names },
    passes: Math.ceil(positive('passes', values.passes)),
    rounds: Math.ceil(positive('rounds', values.rounds)),
    seconds: positive('seconds', values.seconds),
    warmUpSeconds: positive('warm-up', values['warm-up']),
    keys: positive('keys', values.keys),
  };
}

function parse(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], allowPositionals: true, options: FLAGS });
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}
