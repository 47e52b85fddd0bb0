import { anyText, parseFlags, positive } from '../flags.ts';
import { machineText, thisMachine } from '../report/machine.ts';
import { measureCopies } from './copies.ts';
import { VALUE_BYTES } from './data.ts';
import { measureRates } from './rates.ts';
import { measureStart } from './start.ts';

export const LARGE_HELP = `keelson bench large: members with far more data than memory, in values of 10 KB; needs root

  npm run bench -- large [rates] [start] [copies] [--megabytes N] [--limit-mib N] [--rounds 3]
                         [--value-bytes 10000] [--baseline CHECKOUT]

rates: one member with 2,000 MB and 384 MiB, beside etcd: puts, reads, a start, a list and watched updates.
start: one member with 20,000 MB and 2,048 MiB is killed and started.
copies: three members with 8,000 MB and 1,024 MiB each, under 100 writes a second: a base, a new member, a drill and
reclaiming space, once each. It repeats them on the build in --baseline, and the new member on etcd. Only this part has
--value-bytes. It needs six times the data's size on disk.
`;

const PARTS = {
  rates: { measure: measureRates, megabytes: 2000, limitMib: 384 },
  start: { measure: measureStart, megabytes: 20_000, limitMib: 2048 },
  copies: { measure: measureCopies, megabytes: 8000, limitMib: 1024 },
};
const FLAGS = {
  megabytes: positive(undefined),
  'limit-mib': positive(undefined),
  rounds: positive(3),
  'value-bytes': positive(VALUE_BYTES),
  baseline: anyText,
};

const log = (line: string): void => void process.stderr.write(`${line}\n`);

/** Runs `npm run bench -- large`. Errors: UsageError. */
export async function benchLarge(args: readonly string[]): Promise<number> {
  const { values, positionals } = parseFlags(args.slice(1), FLAGS, Object.keys(PARTS));
  process.stdout.write(`${machineText(thisMachine())}\n`);
  for (const [name, part] of Object.entries(PARTS)) {
    if (positionals.length > 0 && !positionals.includes(name)) continue;
    const [megabytes, limitMib] = [values.megabytes ?? part.megabytes, values['limit-mib'] ?? part.limitMib];
    const { rounds, baseline, 'value-bytes': valueBytes } = values;
    const table = await part.measure({ megabytes, limitMib, rounds, valueBytes, baseline, log });
    process.stdout.write(`\n${name}: ${megabytes} MB with ${limitMib} MiB of memory\n\n${table}\n`);
  }
  return 0;
}
