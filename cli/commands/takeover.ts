import { Command } from 'commander';
import type { CommandName } from '../../config/command-names.ts';
import { CREDENTIAL_FLAGS } from '../../config/snapshot-flags.ts';
import { withEtcdctlVariables } from '../../config/snapshot-options.ts';
import { parseFlags } from '../../config/values.ts';
import { addSettings } from '../flags/add-flags.ts';
import { connectionOf, REPLACE_FLAGS } from '../flags/cluster-flags.ts';
import { leafCommand } from './leaf.ts';
import { addOutput } from './output.ts';

const FLAGS = {
  endpoints: { ...REPLACE_FLAGS.endpoints, help: "client URLs of Keelson's members" },
  ...CREDENTIAL_FLAGS,
} as const;

/** `keelson takeover`: controls members that were started with --takeover-endpoints. */
export function takeoverCommand(): Command {
  return new Command('takeover')
    .summary('switch from a running etcd to the members that follow it')
    .description(
      'Members that are started with --takeover-endpoints copy a running etcd and forward writes to it. Move all clients to the members, then switch. Every command can be interrupted and repeated.',
    )
    .addCommand(subcommand('takeover status', 'inspectTakeover').description('show which store commits writes'))
    .addCommand(
      subcommand('takeover switch', 'switchTakeover').description('fence etcd, and let the members commit writes'),
    )
    .addCommand(
      subcommand('takeover abandon', 'abandonTakeover').description('stay on etcd permanently, and lift its fence'),
    )
    .addCommand(freezeCommand());
}

function subcommand(name: CommandName, action: 'inspectTakeover' | 'switchTakeover' | 'abandonTakeover'): Command {
  const command = leafCommand(name).allowExcessArguments(false);
  const given = addSettings(command, FLAGS);
  const print = addOutput(command);
  return command.action(async () => {
    const members = connectionOf(parseFlags(FLAGS, withEtcdctlVariables(given)));
    const control = await import('../../takeover/control.ts');
    const status = await control[action](members);
    print(status, `${status.phase}, revision ${status.revision}: ${control.describeTakeover(status)}`);
  });
}

function freezeCommand(): Command {
  const command = leafCommand('takeover freeze').description(
    'stop all writes to the members, for the way back to etcd',
  );
  const given = addSettings(command.allowExcessArguments(false), FLAGS);
  const print = addOutput(command);
  return command.action(async () => {
    const members = connectionOf(parseFlags(FLAGS, withEtcdctlVariables(given)));
    const revision = await (await import('../../takeover/control.ts')).freezeMembers(members);
    print({ revision }, `frozen at revision ${revision}: save a snapshot, or undo this with etcdctl alarm disarm`);
  });
}
