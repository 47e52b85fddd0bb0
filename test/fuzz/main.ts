import { setImmediate as turn } from 'node:timers/promises';
import { inspect, parseArgs } from 'node:util';
import { fuzz } from './harness.ts';
import { TARGETS } from './targets.ts';

/** `npm run fuzz -- [--seconds N] [--seed FIRST] [TARGET...]`: runs each target for that long, and at least one seed. */

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seconds: { type: 'string', default: '20' }, seed: { type: 'string', default: '1' } },
});
const [seconds, firstSeed] = [Number(values.seconds), Number(values.seed)];
if (!(seconds >= 0) || !Number.isInteger(firstSeed) || positionals.some((name) => !Object.hasOwn(TARGETS, name))) {
  process.stderr.write(`usage: npm run fuzz -- [--seconds N] [--seed FIRST] [${Object.keys(TARGETS).join('|')}]...\n`);
  process.exit(2);
}

const MAX_FAILURES = 5;
for (const [name, target] of Object.entries(TARGETS)) {
  if (positionals.length > 0 && !positionals.includes(name)) continue;
  const counts = { seeds: 0, mutated: 0, accepted: 0, pumped: 0, failures: 0 };
  const endMs = performance.now() + seconds * 1000;
  do {
    try {
      fuzz(target, firstSeed + counts.seeds++, counts);
    } catch (error) {
      process.stderr.write(`${name}: ${inspect(error, { maxStringLength: 400 })}\n`);
      counts.failures++;
      process.exitCode = 1;
    }
    await turn(); // Closed sockets are freed only after their events.
  } while (performance.now() < endMs && counts.failures < MAX_FAILURES);
  process.stdout.write(`${name} ${JSON.stringify(counts)}\n`);
}
