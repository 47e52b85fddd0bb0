import { Command } from 'commander';
import { nodeClock } from '../../io/node/clock.ts';
import { addSettings } from '../flags/add-flags.ts';
import {
  masterToRebuild,
  REBUILD_FLAGS,
  REPLACE_FLAGS,
  rebuildSettings,
  replaceSettings,
} from '../flags/cluster-flags.ts';
import { recoverCommand, removeCommand, resumeCommand } from './cluster-masters.ts';
import { shrinkCommand } from './cluster-shrink.ts';
import { leafCommand } from './leaf.ts';
import { localMachine } from './machine.ts';
import { printLine } from './output.ts';

/** `keelson cluster`: operations on a cluster as a whole. */
export function clusterCommand(): Command {
  const command = new Command('cluster').summary('remove, replace or rebuild a member; recover from a lost majority');
  return command
    .addCommand(removeCommand())
    .addCommand(shrinkCommand())
    .addCommand(replaceCommand())
    .addCommand(rebuildCommand())
    .addCommand(recoverCommand())
    .addCommand(resumeCommand());
}

function replaceCommand(): Command {
  const command = leafCommand('cluster replace')
    .summary('replace a failed or retiring member')
    .description(
      'Replaces a member with a new one, step by step, so that the cluster always keeps its quorum. The command checks that all other members are healthy, removes the old member if it is dead, adds the new one as a learner, waits until you have started it and it has caught up, and promotes it to a voter. A member that is still running is removed last, after its replacement has become a voter. If the command is interrupted, run it again: it continues where it stopped.',
    );
  const given = addSettings(command, REPLACE_FLAGS);
  command.addHelpText(
    'after',
    `
Example:
  keelson cluster replace --endpoints http://10.0.0.1:2379,http://10.0.0.2:2379 \\
    --dead m3 --name m4 --peer-url http://10.0.0.4:2380`,
  );
  return command.allowExcessArguments(false).action(async () => {
    const { connection, ...settings } = replaceSettings(given);
    const [{ connectKvClient }, { replaceMember }] = await Promise.all([
      import('../../etcd-client/grpc-client.ts'),
      import('../../server/membership/replace.ts'),
    ]);
    const cluster = connectKvClient(connection);
    try {
      await replaceMember({
        ...settings,
        cluster,
        clock: nodeClock,
        connect: (...endpoints) => connectKvClient({ ...connection, endpoints }),
        print: printLine,
      });
    } finally {
      await cluster.close();
    }
  });
}

function rebuildCommand(): Command {
  const command = leafCommand('cluster rebuild')
    .summary('rebuild a member with a damaged log from the other members')
    .description(
      'Run this on the machine of a member that does not start because its log is damaged. The command checks that all other members are healthy, removes the member, moves its data directory aside (nothing is deleted), adds the member again under a new id as a learner, waits until you have started it with its usual flags and it has caught up, and promotes it to a voter. If the command is interrupted, run it again: it continues where it stopped.',
    );
  const given = addSettings(command, REBUILD_FLAGS);
  command.addHelpText(
    'after',
    `
A master needs only its directory. The command then does not wait: the master joins again at its next start.

Examples:
  keelson cluster rebuild --data-dir keelson-server
  keelson cluster rebuild --endpoints http://10.0.0.1:2379,http://10.0.0.2:2379 \\
    --name m3 --peer-url http://10.0.0.3:2380 --data-dir /var/lib/keelson`,
  );
  return command.allowExcessArguments(false).action(async () => {
    const master = masterToRebuild(given);
    if (master !== undefined) {
      const { rebuildMaster } = await import('../../server/master/membership/commands.ts');
      return rebuildMaster(await localMachine(master.paths.root), { endpoints: master.endpoints, print: printLine });
    }
    const { connection, ...settings } = rebuildSettings(given);
    const [{ connectKvClient }, { rebuildMember }, { nodeDisk }] = await Promise.all([
      import('../../etcd-client/grpc-client.ts'),
      import('../../server/membership/rebuild.ts'),
      import('../../io/node/disk.ts'),
    ]);
    const cluster = connectKvClient(connection);
    try {
      await rebuildMember({
        ...settings,
        cluster,
        disk: nodeDisk,
        clock: nodeClock,
        connect: (...endpoints) => connectKvClient({ ...connection, endpoints }),
        print: printLine,
      });
    } finally {
      await cluster.close();
    }
  });
}
