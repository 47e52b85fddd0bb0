/** `npm run compare -- extremes [--seed 1] [--kubectl PATH] [PATTERN]`: see README.md. */
import { parseArgs } from 'node:util';
import { runExtremes } from './run.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { seed: { type: 'string', default: '1' }, kubectl: { type: 'string', default: 'kubectl' } },
});
const pattern = new RegExp(positionals[1] ?? '');
const log = (line: string): void => void process.stdout.write(`${line}\n`);
const { stored, skipped, findings, peaks } = await runExtremes({
  seed: Number(flags.seed),
  kubectl: flags.kubectl,
  isWanted: ({ title }) => pattern.test(title),
  log,
});
for (const finding of findings) log(`FOUND ${finding}`);
log(`${stored} cases stored, ${skipped.length} skipped, ${findings.length} findings`);
log(`most memory of a master: ${peaks.megabytes} MB; longest time without a response: ${peaks.silenceMs} ms`);
process.exitCode = findings.length === 0 && stored > 0 ? 0 : 1;
