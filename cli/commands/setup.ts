import { Command } from 'commander';
import {
  SETUP_JOIN_COMMANDS_FLAGS,
  SETUP_MASTER_FLAGS,
  SETUP_UNDO_FLAGS,
  SETUP_UPDATE_FLAGS,
  SETUP_WORKER_FLAGS,
} from '../../config/setup-flags.ts';
import { parseFlags } from '../../config/values.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { addOutput, printLine } from './output.ts';

const load = () => import('../../setup/commands.ts');

const EXAMPLES = `
Examples:
  sudo keelson setup master --install --dry-run
  sudo keelson setup master --install --backup-url s3://backups/prod --backup-credentials-file s3.env
  sudo keelson setup master --install --restore latest --backup-url s3://backups/prod --backup-key-file backup.key
  echo TOKEN | sudo keelson setup worker --install --join 10.0.0.1 --token-file -
  sudo keelson setup update --package keelson.deb`;

/** `keelson setup`: turns a machine with systemd into a master or a worker. */
export function setupCommand(exit: (code: number) => void): Command {
  const master = leafCommand('setup master')
    .summary('create or restore a cluster on this machine, or join one as a master')
    .description(
      'Checks this machine, starts a master and a node on it under systemd, and waits until they are ready. Without --join, it creates or restores a cluster, and prints the commands for the other machines. It can be repeated.',
    );
  const worker = leafCommand('setup worker')
    .summary('join a cluster as a node that runs applications')
    .description('Checks this machine, starts a node on it, and waits until that is ready. It can be repeated.');
  const ofMaster = addSettings(master, SETUP_MASTER_FLAGS);
  const ofWorker = addSettings(worker, SETUP_WORKER_FLAGS);
  master.action(async () => (await load()).setUp('master', ofMaster, printLine));
  worker.action(async () => (await load()).setUp('worker', ofWorker, printLine));
  const command = new Command('setup').summary('turn this machine into a master or a worker');
  for (const each of [master, worker, joinCommands(), updateCommand(exit), undoCommand()])
    command.addCommand(each.allowExcessArguments(false));
  return command.addHelpText('after', EXAMPLES);
}

function joinCommands(): Command {
  const command = leafCommand('setup join-commands').summary(
    'print the commands for further machines, with new tokens',
  );
  const print = addOutput(command);
  const given = addSettings(command, SETUP_JOIN_COMMANDS_FLAGS);
  return command.action(async () => {
    const ttlMs = parseFlags(SETUP_JOIN_COMMANDS_FLAGS, given).get('ttl');
    await (await load()).printJoinCommands(ttlMs, print);
  });
}

function updateCommand(exit: (code: number) => void): Command {
  const command = leafCommand('setup update')
    .summary("bring this machine's package, programs, files and credentials up to date")
    .description(
      'Updates this machine, checks it, and returns it to service. Run it on one machine after the other, masters first. It can be repeated.',
    );
  const given = addSettings(command, SETUP_UPDATE_FLAGS);
  return command.action(async () => {
    const { update } = await import('../../setup/update/command.ts');
    exit(await update(given, printLine));
  });
}

function undoCommand(): Command {
  const command = leafCommand('setup undo')
    .summary('stop the services and remove the configuration, but keep the data')
    .description(
      "Removes this machine's Pods, stops its services, and removes the files that setup wrote. A master's data, the backup's key and credentials, edited files and installed programs stay.",
    );
  const given = addSettings(command, SETUP_UNDO_FLAGS);
  return command.action(async () => {
    const flags = parseFlags(SETUP_UNDO_FLAGS, given);
    const request = {
      isDryRun: flags.get('dry-run'),
      allowsDataLoss: flags.get('allow-data-loss'),
      allowsLockout: flags.get('allow-lockout'),
    };
    await (await load()).undo(request, printLine);
  });
}
