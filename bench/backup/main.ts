import { temporaryFolder } from '../../test/kit/cluster.ts';
import { parseFlags, positives } from '../flags.ts';
import { machineText, thisMachine } from '../report/machine.ts';
import { measureRestore, RESTORE_VALUE_BYTES } from './restore.ts';
import { DEFAULTS, writeKey } from './setup.ts';
import { measureWrites } from './writes.ts';

export const BACKUP_HELP = `keelson bench backup: what continuous backup costs writes, and a restore beside etcdutl

  npm run bench -- backup [writes] [--clusters 2] [--turns 10] [--seconds 2]
  npm run bench -- backup [restore] [--rounds 3] [--keys 1000000] [--changes 1000000]

writes: puts of 100 clients on three members, with and without an encrypted archive on the same disk. Each of CLUSTERS
pairs of clusters takes TURNS turns of SECONDS.
restore: a base of KEYS keys of ${RESTORE_VALUE_BYTES} bytes and a log of CHANGES puts, beside a snapshot of the same state.
`;

const PARTS = { writes: measureWrites, restore: measureRestore };

/** Runs the backup benchmark and returns the exit code. `args` is the command line from `backup` on. */
export async function benchBackup(args: readonly string[]): Promise<number> {
  const { values, positionals } = parseFlags(args.slice(1), positives(DEFAULTS), Object.keys(PARTS));
  process.stdout.write(`${machineText(thisMachine())}\n`);
  for (const [name, measure] of Object.entries(PARTS)) {
    if (positionals.length > 0 && !positionals.includes(name)) continue;
    const folder = await temporaryFolder();
    try {
      await writeKey(folder.path);
      const lines = await measure(folder.path, values);
      process.stdout.write(`\n${lines.join('\n')}\n`);
    } finally {
      await folder.remove();
    }
  }
  return 0;
}
