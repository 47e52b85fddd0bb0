import { Command } from 'commander';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { localMachine } from './machine.ts';
import { say } from './output.ts';

/** `keelson secrets`: the key of --secrets-encryption. */
export function secretsCommand(): Command {
  const rotate = leafCommand('secrets rotate')
    .summary('encrypt all Secrets with a new key')
    .description(
      'Gives all masters a new key, and rewrites every Secret with it. The masters finish even if this command ends.',
    );
  const given = addSettings(rotate, MASTER_DIRECTORY_FLAG);
  rotate.allowExcessArguments(false).action(async () => {
    const root = masterDirectory(given);
    const name = await (await import('../../server/master/settings/commands.ts')).rotateSecrets(
      await localMachine(root),
      say,
    );
    say(`All Secrets are encrypted with ${name}. If you keep a copy of ${root}/pki for snapshots, copy it again now.`);
  });
  return new Command('secrets').summary('manage the encryption of Secrets at rest').addCommand(rotate);
}
