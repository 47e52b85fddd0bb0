/** `npm run soak -- [ROUNDS]`: creates and deletes objects on one master, and fails if its memory or its metrics grow. */
import { soak } from './run.ts';

const rounds = Number(process.argv[2] ?? 1500);
const print = (line: string): void => void process.stdout.write(`${line}\n`);
if (!Number.isInteger(rounds) || rounds < 2) {
  process.stderr.write('usage: npm run soak -- [ROUNDS]\n');
  process.exit(2);
}
const findings = await soak(rounds, print);
for (const finding of findings) print(`FAIL ${finding}`);
process.exitCode = findings.length === 0 ? 0 : 1;
