import { KEELSON } from '../../test/kit/cluster.ts';
import { commitIn, machineText, stampOf, thisMachine } from '../report/machine.ts';
import { removeCodeCaches } from './builds.ts';
import { GROUPS } from './groups.ts';
import { help, optionsOf } from './options.ts';
import { Pairs } from './pairs.ts';

export const BASELINE_HELP = help(GROUPS);

/** Compares this build with another, and returns the exit code. `args` starts at `baseline`. Errors: UsageError. */
export async function benchBaseline(args: readonly string[]): Promise<number> {
  const options = optionsOf(args.slice(1), GROUPS);
  const { date, commit, command } = stampOf(args);
  const commits = `commit ${commit} beside ${commitIn(options.checkout)}`;
  process.stdout.write(`${machineText(thisMachine())}\n${date}, ${commits}: ${command}\n\n`);
  const pairs = new Pairs(options.rounds, (line) => process.stderr.write(`${line}\n`));
  try {
    for (let pass = 0; pass < options.passes; pass++)
      for (const group of Object.values(GROUPS)) {
        const names = group.names.filter((name) => options.names.includes(name));
        if (names.length === 0) continue;
        await Promise.all([KEELSON, options.baseline].map(removeCodeCaches));
        await group.run({ ...options, names }, pairs);
      }
  } finally {
    process.stdout.write(`${pairs.report().table}\n`);
  }
  return pairs.report().worse === 0 ? 0 : 1;
}
