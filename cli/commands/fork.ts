import { fileURLToPath } from 'node:url';
import { Command } from 'commander';
import { FORK_SOURCE_FLAGS } from '../../config/fork-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { addSettings } from '../flags/add-flags.ts';
import { FORK_FLAGS } from '../flags/fork-flags.ts';
import { DETACHED, detach } from '../up/detach.ts';

const MAIN = fileURLToPath(new URL('../main.js', import.meta.url));

/** `keelson fork`: a writable copy of another cluster, with simulated nodes. */
export function forkCommand(exit: (code: number) => void): Command {
  const command = new Command('fork')
    .summary('run a writable copy of another cluster, with simulated nodes')
    .description(
      'Copies the objects of a snapshot, an archive, a running cluster or a saved fork into a cluster in memory, and runs it until it is interrupted. The fork has its own CA, simulates the Nodes, and connects to nothing that the objects name.\nThe values of Secrets are replaced. Other objects can hold sensitive data too, and are not changed.',
    )
    .argument('[file]', 'a saved fork, or a snapshot of Keelson or etcd');
  const { file: _, ...sourceFlags } = FORK_SOURCE_FLAGS;
  const named = addSettings(command, sourceFlags);
  const given = addSettings(command, FORK_FLAGS);
  command.addHelpText(
    'after',
    `
Examples:
  keelson fork --kubeconfig ~/.kube/config --context prod
  keelson fork etcd.db --emulated-version 1.38
  keelson fork --backup-url s3://backups/prod --backup-key-file backup.key --at "10m ago"
  keelson fork etcd.db --save prod.fork`,
  );
  return command.allowExcessArguments(false).action(async (file: string | undefined) => {
    const flags = parseFlags(FORK_FLAGS, given);
    const source = file === undefined ? named : new Map([...named, ['file', file]]);
    const idle = [...given.keys()].find((name) => name !== 'save');
    if (given.has('save') && idle !== undefined)
      throw new UsageError(`--save starts no fork, so --${idle} does not apply`);
    if (flags.get('detach') && process.env[DETACHED] === undefined) return exit(await detach(MAIN));
    const { runFork, saveFork } = await import('../run/fork.ts');
    await (given.has('save') ? saveFork(source, flags.get('save')) : runFork(source, flags));
  });
}
