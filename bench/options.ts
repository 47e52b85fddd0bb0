import { resolve } from 'node:path';
import { anyText, notNegative, oneOf, parseFlags, positive, positives, saveFolder } from './flags.ts';

const HELP = `keelson bench: the same loads against Keelson and Debian's etcd, three members each, in turn on this machine

  npm run bench                                        all loads, then growth; the loads alone take over an hour
  npm run bench -- put --clients 1000 --against etcd   one load at one size (10 clients a connection)
  npm run bench -- put range --rounds 3                selected loads
  npm run bench -- fresh                               the first ten seconds of a store that has just been started
  npm run bench -- tool                                use etcd's benchmark tool, named by KEELSON_TEST_ETCD_BENCHMARK
  npm run bench -- growth                              how cost grows with the number of keys, up to a million
  npm run bench -- growth-puts --keys 10000000         one part of that, up to ten million
  npm run bench -- range --against none                Keelson alone
  npm run bench -- headline                            the published results: see npm run bench -- headline --help
  npm run bench -- kube                                the API servers: see npm run bench -- kube --help
  npm run bench -- latency                             members 2 and 20 ms apart: see npm run bench -- latency --help
  npm run bench -- failover                            each kind of fault: see npm run bench -- failover --help
  npm run bench -- crash                               the start of a member with a million keys after SIGKILL
  npm run bench -- idle                                the CPU time of idle masters, of their starts and of keelson status
  npm run bench -- master-loss                         one of three masters is killed under many kubelets
  npm run bench -- burst                               5,000 kubelets reconnect to one master at once, beside Kubernetes
  npm run bench -- secrets                             a master's memory with 1 GB of Secrets
  npm run bench -- envelope                            a master at full size: see npm run bench -- envelope --help
  npm run bench -- baseline CHECKOUT                   this build beside another: see npm run bench -- baseline --help
  npm run bench -- put --profile profiles              write a CPU profile of each member to that folder

  --rounds N      number of rounds (5)             --seconds S   duration of each run (4)
  --extra-rounds N  maximum number of extra rounds that replace disturbed ones (5)
  --warm-up S     maximum warm-up of each side before its first measured run of a load (60)
  --connections C, --clients C                     --against etcd or none (etcd)
  --save FOLDER   merge the rows into results.json and results.md there (none)
  --json FILE     write only these runs as JSON    --profile FOLDER   folder for CPU profiles; implies --save none
  --keys N        maximum number of keys for growth (1000000)

`;

/** The names that a user may choose from; without a choice all of them are used. */
export interface Names {
  readonly loads: readonly string[];
  /** The parts of `growth`. */
  readonly growth: readonly string[];
}

/** Name prefixes. Each selects all names that begin with it and a hyphen. */
const GROUPS: readonly string[] = ['fresh', 'tool', 'growth'];

/** The options of the command line. */
export interface Options {
  /** Loads and parts of growth. */
  readonly names: readonly string[];
  readonly connections: number | undefined;
  readonly clients: number | undefined;
  readonly rounds: number;
  readonly extraRounds: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly against: 'etcd' | 'none';
  readonly saveFolder: string | undefined;
  readonly jsonFile: string | undefined;
  readonly profileFolder: string | undefined;
  readonly keys: number;
}

const FLAGS = {
  ...positives({ rounds: 5, seconds: 4, keys: 1_000_000 }),
  connections: positive(undefined),
  clients: positive(undefined),
  'extra-rounds': notNegative(5),
  'warm-up': notNegative(60),
  against: oneOf('etcd', 'none'),
  save: saveFolder,
  json: anyText,
  profile: anyText,
};

/** Parses the command line. Errors: UsageError. */
export function optionsOf(args: readonly string[], known: Names): Options {
  const all = [...known.loads, ...known.growth];
  const groups = GROUPS.filter((group) => all.some((name) => isOf(group, name)));
  const { values, positionals } = parseFlags(args, FLAGS, [...all, ...groups]);
  return {
    ...values,
    names: namesOf(positionals, known),
    extraRounds: values['extra-rounds'],
    warmUpSeconds: values['warm-up'],
    // Results without the other side, or of profiled members, cannot be merged with the existing ones.
    saveFolder: values.against === 'none' || values.profile !== undefined ? undefined : values.save,
    jsonFile: values.json,
    profileFolder: values.profile === undefined ? undefined : resolve(values.profile),
  };
}

function namesOf(named: readonly string[], { loads, growth }: Names): readonly string[] {
  const all = [...loads, ...growth];
  if (named.length === 0) return all;
  const groups = GROUPS.filter((group) => named.includes(group));
  return all.filter((name) => named.includes(name) || groups.some((group) => isOf(group, name)));
}

function isOf(group: string, name: string): boolean {
  return name.startsWith(`${group}-`);
}

export function help({ loads, growth }: Names): string {
  return `${HELP}Loads: ${loads.join(', ')}\nParts of growth: ${growth.join(', ')}\n`;
}
