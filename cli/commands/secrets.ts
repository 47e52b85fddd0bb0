import { Command } from 'commander';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { localMachine } from './machine.ts';
import { printLine } from './output.ts';

/** `keelson secrets`: the keys of the stored objects. */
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
      printLine,
    );
    printLine(
      `All Secrets are encrypted with ${name}. If you keep a copy of ${root}/pki for snapshots, copy it again now.`,
    );
  });
  return new Command('secrets')
    .summary('manage the encryption of Secrets at rest')
    .addCommand(rotate)
    .addCommand(giveUpCommand());
}

function giveUpCommand(): Command {
  const command = leafCommand('secrets give-up')
    .summary('list the objects that a lost key or KMS costs, and continue without them')
    .description(
      'Lists each unavailable KMS, each missing key and the damaged values, with the objects of all resources that they cost. It changes nothing without --confirm, which deletes the objects of one such loss and replaces a lost KMS with a local key. It gives up no KMS or key that still works on any master.',
    )
    .option('--confirm <CODE>', 'give up the loss for which the list shows this code');
  const given = addSettings(command, MASTER_DIRECTORY_FLAG);
  return command.allowExcessArguments(false).action(async ({ confirm }: { readonly confirm?: string }) => {
    const { giveUp } = await import('../../server/master/settings/encryption/give-up.ts');
    await giveUp(await localMachine(masterDirectory(given)), { confirm, print: printLine });
  });
}
