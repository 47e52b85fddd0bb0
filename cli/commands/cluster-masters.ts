import type { Command } from 'commander';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { ALLOW_DATA_LOSS, choicesOf, PLAN_FLAGS } from '../../config/recovery-flags.ts';
import { CREDENTIAL_FLAGS } from '../../config/snapshot-flags.ts';
import { tlsOf, userOf } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { localHost, localMachine } from './machine.ts';
import { printLine } from './output.ts';
import { addPlanOutput } from './plan-output.ts';

const DRY_RUN = { 'dry-run': { type: 'switch', help: 'check and report, but change nothing' } } as const;
const RESUME_FLAGS = { ...MASTER_DIRECTORY_FLAG, ...DRY_RUN, ...PLAN_FLAGS, ...ALLOW_DATA_LOSS } as const;
const RECOVER_FLAGS = { ...RESUME_FLAGS, force: { type: 'switch', help: 'the same as --allow-data-loss' } } as const;
const REMOVE_FLAGS = {
  ...MASTER_DIRECTORY_FLAG,
  ...DRY_RUN,
  endpoints: { type: 'urls', value: 'URLS', help: 'members of the cluster, instead of --data-dir' },
  ...CREDENTIAL_FLAGS,
} as const;

/** `keelson cluster remove`. */
export function removeCommand(): Command {
  const command = leafCommand('cluster remove')
    .summary('remove a master or a member, dead or alive')
    .description(
      'Removes a master from its cluster, unless the others would have no quorum. Run it on any master. A removed master that is running exits with code 3.',
    )
    .argument('<name>', 'its name, id or address, as keelson status shows them');
  const given = addSettings(command, REMOVE_FLAGS);
  return command.allowExcessArguments(false).action(async (which: string) => {
    const flags = parseFlags(REMOVE_FLAGS, given);
    if (flags.has('cert') !== flags.has('key')) throw new UsageError('--cert and --key must be specified together');
    const tls = tlsOf(flags);
    const user = userOf(flags);
    const credentials = { ...(tls && { tls }), ...(user && { user }) };
    const options = { which, isDryRun: flags.get('dry-run'), print: printLine };
    if (!flags.has('endpoints')) {
      const { removeMaster } = await import('../../server/master/membership/commands.ts');
      return removeMaster(await localMachine(masterDirectory(given)), { ...options, credentials });
    }
    // --endpoints may name a store without masters.
    const { clock, connect } = await localHost();
    const { removeMember } = await import('../../server/membership/remove.ts');
    await removeMember({
      ...options,
      clock,
      endpoints: flags.get('endpoints'),
      connect: (...endpoints) => connect({ ...credentials, endpoints }),
    });
  });
}

/** `keelson cluster recover`. */
export function recoverCommand(): Command {
  const command = leafCommand('cluster recover')
    .summary('make a stopped master the only one, after a majority is lost')
    .description(
      'Makes the stopped master on this machine the only member of its cluster, with its data and credentials. Use it when a majority of the masters is lost for good. It asks first if the archive has later writes, if the other masters still run, or if it cannot check that.',
    );
  const given = addSettings(command, RECOVER_FLAGS);
  const print = addPlanOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const flags = parseFlags(RECOVER_FLAGS, given);
    const options = {
      isDryRun: flags.get('dry-run'),
      allowsDataLoss: flags.get('allow-data-loss') || flags.get('force'),
      choices: choicesOf(flags),
    };
    const { recoverMaster } = await import('../../server/master/recovery/recover.ts');
    await print(await recoverMaster(await localMachine(masterDirectory(given)), options));
  });
}

/** `keelson cluster resume`. */
export function resumeCommand(): Command {
  const command = leafCommand('cluster resume')
    .summary('let a master serve again that a restore or recovery has replaced')
    .description(
      'Lets the stopped master on this machine serve again, although a later generation of its cluster exists. Use it if that generation was a trial or a mistake, after you have stopped its masters. It asks first, because the writes of that generation are not carried over.',
    );
  const given = addSettings(command, RESUME_FLAGS);
  const print = addPlanOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const flags = parseFlags(RESUME_FLAGS, given);
    const options = {
      isDryRun: flags.get('dry-run'),
      allowsDataLoss: flags.get('allow-data-loss'),
      choices: choicesOf(flags),
    };
    const { resumeMaster } = await import('../../server/master/recovery/resume.ts');
    await print(await resumeMaster(await localMachine(masterDirectory(given)), options));
  });
}
