/**
 * `npm run soak -- [ROUNDS]`: creates and deletes objects on one master, and fails if its memory or its metrics grow.
 * `npm run soak -- steady`: runs three masters behind the balancer, and fails if a leader changes or a connection closes.
 */
import { parseArgs } from 'node:util';
import { soak } from './run.ts';
import { runSteady } from './steady.ts';

const FLAGS = { minutes: { type: 'string', default: '60' }, load: { type: 'boolean', default: false } } as const;
const print = (line: string): void => void process.stdout.write(`${line}\n`);

function parseCommand([first = '1500', ...args]: readonly string[]): (() => Promise<readonly string[]>) | undefined {
  const rounds = Number(first);
  if (first !== 'steady') return Number.isInteger(rounds) && rounds >= 2 ? () => soak(rounds, print) : undefined;
  try {
    const { minutes, load } = parseArgs({ args, options: FLAGS }).values;
    return Number(minutes) > 0 ? () => runSteady({ minutes: Number(minutes), load }, print) : undefined;
  } catch {
    return undefined;
  }
}

const command = parseCommand(process.argv.slice(2));
if (command === undefined) {
  process.stderr.write('usage: npm run soak -- [ROUNDS]\n       npm run soak -- steady [--minutes N] [--load]\n');
  process.exit(2);
}
const findings = await command();
for (const finding of findings) print(`FAIL ${finding}`);
process.exitCode = findings.length === 0 ? 0 : 1;
