/** `npm run compare -- retention|waiting [OPTIONS] [PATTERN]`: see README.md. */
import { parseArgs } from 'node:util';
import { runRetention } from './retention.ts';
import { runWaiting } from './waiting.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    share: { type: 'string', default: '1' },
    masters: { type: 'string', default: '3' },
    connections: { type: 'string', default: '16' },
    retainers: { type: 'string' },
    program: { type: 'string' },
  },
});
const log = (line: string): void => void process.stdout.write(`${line}\n`);
const findings = await (positionals[0] === 'retention' ? runRetention : runWaiting)({
  seed: Number(flags.seed),
  share: Number(flags.share),
  pattern: new RegExp(positionals[1] ?? ''),
  masters: { count: Number(flags.masters), program: flags.program },
  connections: Number(flags.connections),
  retainers: flags.retainers === undefined ? undefined : new RegExp(flags.retainers),
  log,
});
for (const finding of findings) log(`FOUND ${finding}`);
log(`${findings.length} findings`);
process.exitCode = findings.length === 0 ? 0 : 1;
