import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Command } from 'commander';
import { FORK_MARKER } from '../../config/fork-flags.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { addSettings } from '../flags/add-flags.ts';
import { UP_LIMITS } from '../up/limits.ts';
import { leafCommand } from './leaf.ts';

const DOWN_FLAGS = {
  'data-dir': { type: 'directory', help: 'the directory of `keelson up` or `keelson fork`', default: './keelson-data' },
} as const;

/** `keelson down`: stops a local cluster. */
export function downCommand(): Command {
  const command = leafCommand('down')
    .summary('stop the cluster of `keelson up` or `keelson fork`')
    .description('Stops a local cluster and waits until its processes have exited. Its data is kept.');
  const given = addSettings(command, DOWN_FLAGS);
  command.addHelpText('after', '\nExamples:\n  keelson down\n  keelson down --data-dir /tmp/demo');
  return command.allowExcessArguments(false).action(async () => {
    const dataDir = parseFlags(DOWN_FLAGS, given).get('data-dir');
    if (!['cluster.json', FORK_MARKER].some((name) => existsSync(join(dataDir, name))))
      throw new UsageError(`--data-dir: ${dataDir} holds no cluster of \`keelson up\``);
    process.stdout.write((await down(dataDir)) ? 'Stopped.\n' : 'The cluster is not running.\n');
  });
}

/** Reports whether the cluster was running. The supervisor holds the lock until its children have exited. */
async function down(dataDir: string): Promise<boolean> {
  const { lockHolder } = await import('../../io/node/lock-file.ts');
  const pid = await lockHolder(dataDir);
  if (pid === undefined) return false;
  process.kill(pid, 'SIGTERM');
  const untilMs = Date.now() + UP_LIMITS.downMs;
  while ((await lockHolder(dataDir)) === pid) {
    if (Date.now() > untilMs)
      throw new ExitError(EXIT.failure, `process ${pid} has not stopped after ${UP_LIMITS.downMs / 1000} s`);
    await pause(UP_LIMITS.askMs);
  }
  return true;
}
