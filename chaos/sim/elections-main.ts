// Prints the simulated figures of contributing/decisions/election-timeout.md. The argument is the number of members.
import { CONDITIONS, countElections, replaceFrozenLeader } from './elections.ts';

const SEEDS = Array.from({ length: 20 }, (_, i) => i + 1);
const DURATION_MS = 120_000;
const members = Number(process.argv[2] ?? 3);

const timesMs: number[] = [];
for (const seed of SEEDS) timesMs.push(Math.round((await replaceFrozenLeader({ seed, members })).tookMs));
timesMs.sort((a, b) => a - b);
const median = timesMs[timesMs.length >> 1];
process.stdout.write(`a frozen leader is replaced after ${median} ms (${timesMs[0]} to ${timesMs.at(-1)})\n`);
for (const [name, condition] of Object.entries(CONDITIONS)) {
  let elections = 0;
  for (const seed of SEEDS) elections += await countElections({ seed, members }, condition, DURATION_MS);
  process.stdout.write(`${name}: ${elections} elections\n`);
}
