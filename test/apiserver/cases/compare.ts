/**
 * Sends the cases to Keelson, and prints its differences from a kube-apiserver that are not known, by table.
 *
 *   npm run compare -- [--release 1.37] [--record] [--show 5] [apps core/pod …]
 *
 * It compares with the recordings of --release. --record first records them again, from the program in
 * KEELSON_TEST_KUBE_APISERVER, which must be of that release.
 */
import { parseArgs } from 'node:util';
import { KUBE_APISERVER } from '../../conformance/kube-apiserver/kit.ts';
import { releaseOfProgram } from '../../conformance/kube-apiserver/release.ts';
import { withRealServer } from '../generated/real-server.ts';
import { startWholeServer } from '../kit/server.ts';
import type { CaseTable } from './case.ts';
import { unexpectedOutcomes } from './expectations.ts';
import { compareOutcomes, RECORDED_RELEASES, record, recordedOutcomes } from './recorded.ts';
import { runCases } from './run.ts';
import { flagsFor, serverKey, settingsFor } from './servers.ts';
import { tablesOf } from './tables.ts';

const { values: flags, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: {
    release: { type: 'string', default: RECORDED_RELEASES.at(-1) },
    record: { type: 'boolean', default: false },
    show: { type: 'string', default: '5' },
  },
});
const release =
  RECORDED_RELEASES.find((one) => one === flags.release) ??
  fail(`--release must be one of ${RECORDED_RELEASES.join(', ')}`);
if (flags.record && (KUBE_APISERVER === undefined || releaseOfProgram(KUBE_APISERVER) !== release))
  fail(`--record needs a kube-apiserver ${release} in KEELSON_TEST_KUBE_APISERVER`);

const tables = tablesOf(release).filter(([name]) => wanted.length === 0 || wanted.some((one) => name.startsWith(one)));
const count = { all: 0, identical: 0, unexpected: 0 };
for (const [key, table] of new Map(tables.map(([, one]) => [serverKey(one), one]))) {
  const chosen = tables.filter(([, one]) => serverKey(one) === key);
  if (flags.record)
    await withRealServer(async (send) => {
      for (const [name, one] of chosen) record(name, release, await runCases(one, send));
    }, flagsFor(table));
  await compare(chosen, table);
}
console.log(
  `${count.identical} of ${count.all} responses are those of ${release}; ${count.unexpected} differences are not known`,
);
process.exitCode = count.unexpected === 0 ? 0 : 1;

async function compare(chosen: readonly (readonly [string, CaseTable])[], settings: CaseTable): Promise<void> {
  const server = await startWholeServer(settingsFor(settings, release));
  try {
    for (const [name, table] of chosen) {
      const expected = recordedOutcomes(name, release);
      const found = await runCases(table, server.send);
      const problems = unexpectedOutcomes(name, release, found);
      count.identical += expected.size - compareOutcomes(expected, found).length;
      count.all += expected.size;
      count.unexpected += problems.length;
      console.log(`${name}: ${expected.size - problems.length} of ${expected.size}`);
      for (const problem of problems.slice(0, Number(flags.show))) console.log(`  ${problem.replaceAll('\n', '\n  ')}`);
    }
  } finally {
    await server.close();
  }
}

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}
