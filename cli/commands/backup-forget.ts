import type { Command } from 'commander';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { parseFlags } from '../../config/values.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { localMachine } from './machine.ts';
import { addOutput } from './output.ts';

const FLAGS = {
  ...MASTER_DIRECTORY_FLAG,
  'dry-run': { type: 'switch', help: 'only name the archives' },
} as const;

/** `keelson backup forget`: ends the masters' wait for an archive. */
export function forgetCommand(): Command {
  const command = leafCommand('backup forget')
    .summary('give up an archive that a recovery could not check')
    .description(
      'Masters keep trying such an archive for its revocations, deleted tokens, CAs and settings. After this command, they never apply those. It changes neither the archive nor --backup-url.',
    );
  const given = addSettings(command, FLAGS);
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const isDryRun = parseFlags(FLAGS, given).get('dry-run');
    const { forgetArchives } = await import('../../server/master/backup/forget.ts');
    const printLine = (line: string): void => void process.stderr.write(`${line}\n`);
    const archives = await forgetArchives(await localMachine(masterDirectory(given)), { isDryRun, print: printLine });
    const result = `${isDryRun ? 'Would give' : 'Gave'} up ${archives.join(', ')}. Repeat the revocations, deletions of tokens, rotations and changes of settings that followed the restored point.`;
    print({ archives }, archives.length === 0 ? 'The masters wait for no archive.' : result);
  });
}
