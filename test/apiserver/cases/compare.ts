/**
 * Sends the cases to two API servers and prints what differs, by group and kind.
 *
 *   npm run compare -- --real http://127.0.0.1:8001 [--ours http://127.0.0.1:8002] [--record] [--show 5] [apps core/pod …]
 *
 * Both addresses are those of `kubectl proxy`. Without --real, the recorded answers are compared with; without --ours,
 * a server is started in this process. --record writes the real server's answers beside the cases. --plugins and
 * --ranges say what the real server was started with (--enable-admission-plugins, --service-cluster-ip-range) when that
 * is not the usual: only the tables that want just that are run.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Send, startWholeServer, type WholeServer } from '../kit/server.ts';
import type { CaseTable } from './case.ts';
import type { Outcome } from './outcome.ts';
import { through } from './proxy.ts';
import { compareOutcomes, recordedOutcomes, SOURCES } from './recorded.ts';
import { runCases } from './run.ts';
import { serverKey, settingsFor } from './servers.ts';
import { TABLES } from './tables.ts';

const { values: flags, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: {
    real: { type: 'string' },
    ours: { type: 'string' },
    record: { type: 'boolean', default: false },
    show: { type: 'string', default: '5' },
    plugins: { type: 'string' },
    ranges: { type: 'string' },
  },
});

/** One case a line, so that a change of one is a change of one line. */
function record(name: string, outcomes: ReadonlyMap<string, Outcome>): void {
  const lines = [...outcomes].map(([title, outcome]) => `  ${JSON.stringify(title)}: ${JSON.stringify(outcome)}`);
  writeFileSync(join(SOURCES, `${name}.json`), `{\n${lines.join(',\n')}\n}\n`);
}

const servers = new Map<string, WholeServer>();
async function oursFor(table: CaseTable): Promise<Send> {
  if (flags.ours !== undefined) return through(flags.ours);
  const server = servers.get(serverKey(table)) ?? (await startWholeServer(settingsFor(table)));
  servers.set(serverKey(table), server);
  return server.send;
}

const realKey = serverKey({
  ...(flags.plugins === undefined ? {} : { plugins: flags.plugins.split(',') }),
  ...(flags.ranges === undefined ? {} : { ranges: flags.ranges }),
});
const groups = new Map<string, { agree: number; all: number }>();
for (const [name, table] of Object.entries(TABLES)) {
  if (wanted.length > 0 && !wanted.some((part) => name.startsWith(part))) continue;
  if (flags.real !== undefined && serverKey(table) !== realKey) continue;
  const expected = flags.real === undefined ? recordedOutcomes(name) : await runCases(table, through(flags.real));
  if (flags.record && flags.real !== undefined) record(name, expected);
  const found = await runCases(table, await oursFor(table));
  const problems = compareOutcomes(expected, found);
  const count = groups.get(table.group) ?? { agree: 0, all: 0 };
  groups.set(table.group, { agree: count.agree + expected.size - problems.length, all: count.all + expected.size });
  console.log(`${name}: ${expected.size - problems.length} of ${expected.size}`);
  for (const problem of problems.slice(0, Number(flags.show))) console.log(`  ${problem.replaceAll('\n', '\n  ')}`);
}
for (const [group, { agree, all }] of groups) console.log(`${group}: ${((100 * agree) / all).toFixed(1)} % of ${all}`);
await Promise.all([...servers.values()].map((server) => server.close()));
