// Prints the table of docs/backup/continuous.md#requests-and-their-cost.
// Each row begins when the retention is full, and has one proof.
import { REQUEST_KINDS } from '../../../backup/object-store.ts';
import { countRequests, HOUR_MS } from './requests.ts';

const LOADS = { idle: undefined, 'one write per second': 1000 };

process.stdout.write('| workload | PUT | LIST | GET | DELETE | cost per month |\n|---|--:|--:|--:|--:|--:|\n');
for (const [name, writeMs] of Object.entries(LOADS)) {
  const { perDay, dollarsPerMonth } = await countRequests({
    warmUpMs: 2.5 * HOUR_MS,
    durationMs: 6 * HOUR_MS,
    writeMs,
  });
  const counts = REQUEST_KINDS.map((kind) => perDay[kind].toLocaleString('en-US'));
  process.stdout.write(`| ${name} | ${counts.join(' | ')} | $${dollarsPerMonth.toFixed(2)} |\n`);
}
