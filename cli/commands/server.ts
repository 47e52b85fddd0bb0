import type { Command } from 'commander';
import { loadServerSettings, serverTable } from '../../config/server-sources.ts';
import { EXIT, UsageError } from '../../config/usage-error.ts';
import { startAndRun } from '../../server/process/shutdown.ts';
import { runRetriable } from '../../server/process/transient.ts';
import { startComponents } from '../../server/start.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';

/** A script that starts a service next must not take an interrupted restore for a complete one. */
const INTERRUPTED = { code: EXIT.failure, reason: 'interrupted before the master was ready; repeat this command' };

/** `keelson server`: a member and an API server on it. */
export function serverCommand(exit: (code: number) => void): Command {
  const command = leafCommand('server')
    .summary('run a master, or a plain member with an API server')
    .description(
      'Runs one store member and one API server on it. Takes the flags of `keelson member` and of `keelson apiserver`.\nWith --init, --join or --adopt it is a master of a highly available cluster: it manages its own certificates and membership in --data-dir, and runs the workload controllers and the scheduler. `keelson setup master` runs it as a service, and prepares the machine for Pods.\nEach flag is also a key of --config-file and a variable, such as KEELSON_DATA_DIR.',
    );
  const given = addSettings(command, serverTable(), 'server');
  command.option('--dry-run', 'with --restore: try it in a temporary directory, print the plan, and exit');
  command.option(
    '--exit-when-ready',
    'with --restore or --init: exit after the first start, so that a service can take over',
  );
  command.addHelpText(
    'after',
    `
Examples:
  keelson server --init
  keelson server --join https://10.0.0.1:6443 --token TOKEN
  keelson server --adopt /etc/kubernetes
  keelson server --data-dir ./keelson
  keelson server --data-dir ./keelson --secure-port 6443 --listen-client-urls http://127.0.0.1:2379`,
  );
  const run = async (useDirectory: (path: string) => void): Promise<number> => {
    const environment = process.env;
    // The configuration file may be what cannot be read.
    if (given.has('data-dir')) useDirectory(given.get('data-dir') ?? '');
    const { settings, notices } = loadServerSettings(given, environment);
    useDirectory(settings.get('data-dir') || `${settings.get('name')}.etcd`);
    if (command.opts()['dryRun'] === true) return (await import('../backup/drill.ts')).runDryRestore(settings);
    const exitsWhenReady = command.opts()['exitWhenReady'] === true;
    if (exitsWhenReady && !(settings.mode === 'master' && (settings.has('restore') || settings.get('init'))))
      throw new UsageError('--exit-when-ready needs --restore or --init');
    const placement =
      settings.mode === 'master'
        ? (await import('../../server/master-process/runtime.ts')).nodeMasterPlacement({ notices, exitsWhenReady })
        : (await import('../../server/standalone.ts')).standalonePlacement(notices);
    return startAndRun((signal) => startComponents(settings, { placement, signal }), {
      interrupted: exitsWhenReady ? INTERRUPTED : undefined,
    });
  };
  return command.allowExcessArguments(false).action(async () => exit(await runRetriable(run)));
}
