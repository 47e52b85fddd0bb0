import { installClients } from '../clients.ts';
import { machineText, stampOf, thisMachine } from '../report/machine.ts';
import { markdown } from '../report.ts';
import { type Options, optionsOf, SIDES, type Side } from './options.ts';
import { withControlPlane } from './plane.ts';
import { soak } from './soak.ts';
import { measureColumn } from './table.ts';

const print = (text: string): void => void process.stdout.write(`${text}\n`);
const log = (text: string): void => void process.stderr.write(`${text}\n`);

/** Runs the benchmark and returns the exit code. `args` is the command line from `envelope` on. Errors: UsageError. */
export async function benchEnvelope(args: readonly string[]): Promise<number> {
  const options = optionsOf(args.slice(1));
  if (options.sides.includes('kubernetes')) installClients();
  const { date, commit, command } = stampOf(args);
  print(`${machineText(thisMachine())}\n${date}, commit ${commit}: ${command}\n`);
  return (await (options.soakMs > 0 ? printSoaks(options) : printTable(options))) ? 0 : 1;
}

/** Reports whether all sides were measured. A side that fails keeps the rows that it has. */
async function printTable(options: Options): Promise<boolean> {
  const rows = new Map<string, Map<Side, string>>();
  let isComplete = true;
  for (const side of options.sides) {
    log(SIDES[side]);
    const report = (row: string, figure: string): void => {
      log(`  ${row}: ${figure}`);
      rows.set(row, new Map(rows.get(row)).set(side, figure));
    };
    await withControlPlane(side, options, (plane) => measureColumn(plane, options, report)).catch((error: unknown) => {
      log(`  failed: ${String(error)}`);
      isComplete = false;
    });
  }
  const head = [`${options.nodes.toLocaleString('en')} nodes`, ...options.sides.map((side) => SIDES[side])];
  const lines = [...rows].map(([row, cells]) => [row, ...options.sides.map((side) => cells.get(side) ?? 'failed')]);
  print(markdown(head, lines));
  return isComplete;
}

async function printSoaks(options: Options): Promise<boolean> {
  let areSound = true;
  for (const side of options.sides) {
    log(SIDES[side]);
    const { table, isSound } = await withControlPlane(side, options, (plane) => soak(plane, options));
    print(`${SIDES[side]}\n\n${table}\n`);
    areSound &&= isSound;
  }
  return areSound;
}
