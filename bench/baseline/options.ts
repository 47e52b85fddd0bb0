import { checkNames, parseFlags, positives, UsageError } from '../flags.ts';
import { programIn } from './builds.ts';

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

const FLAGS = positives({ passes: 3, rounds: 3, seconds: 1, 'warm-up': 4, keys: 1_000_000 });

/** Parses the command line. Errors: UsageError. */
export function optionsOf(args: readonly string[], groups: Groups): Options {
  const { values, positionals } = parseFlags(args, FLAGS, 'any');
  const [checkout, ...named] = positionals;
  if (checkout === undefined) throw new UsageError('name the checkout to compare with');
  const baseline = programIn(checkout);
  const all = Object.values(groups).flatMap(({ names }) => names);
  const names = named.length === 0 ? all : named.flatMap((name) => groups[name]?.names ?? name);
  checkNames(names, all);
  return { ...values, checkout, baseline, names, rounds: Math.ceil(values.rounds), warmUpSeconds: values['warm-up'] };
}
