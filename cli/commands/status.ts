import type { Command } from 'commander';
import { isDefaultFileHidden } from '../../config/default-file.ts';
import type { Given } from '../../config/flag.ts';
import { givenDirectory } from '../../config/master-flags.ts';
import { programName } from '../../config/program-name.ts';
import { EXIT, ExitError } from '../../config/usage-error.ts';
import type { Host } from '../../server/host/host.ts';
import type { Selection } from '../../server/master/status/advice.ts';
import { addSettings } from '../flags/add-flags.ts';
import { describeEmpty, STATUS_FLAGS, type StatusSettings, statusSettings } from '../flags/status-options.ts';
import { isForbidden } from '../sudo/files.ts';
import { leafCommand } from './leaf.ts';
import { localHost } from './machine.ts';
import { addOutput } from './output.ts';

/** `keelson status`: a one-screen summary of a cluster. */
export function statusCommand(exit: (code: number) => void): Command {
  const command = leafCommand('status')
    .summary('show the control plane, and each problem with its remedy')
    .description(
      'Queries every member of a Keelson or etcd cluster, and the API servers of masters or of a local cluster. Without --check, the exit code is 1 only if no member is reachable. Connection flags can come from the environment as for etcdctl (ETCDCTL_ENDPOINTS, ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY, ETCDCTL_USER).',
    );
  const given = addSettings(command, STATUS_FLAGS);
  command.addHelpText(
    'after',
    `
Examples:
  keelson status
  keelson status --data-dir /tmp/demo --check
  keelson status --endpoints https://10.0.0.1:2379 --cacert ca.crt --cert client.crt --key client.key -o json`,
  );
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const settings = statusSettings(given, process.env);
    const [{ observeCluster }, { findNotes, findProblems }, { formatStatus }] = await Promise.all([
      import('../../server/master/status/gather.ts'),
      import('../../server/master/status/diagnose.ts'),
      import('../status/text.ts'),
    ]);
    const host = await localHost();
    await assertNotEmpty(settings, host);
    const cluster = await observeCluster({ ...settings, host });
    const selection = selectionOf(given);
    const problems = findProblems(cluster, Date.now(), selection);
    if (settings.json) command.setOptionValue('output', 'json');
    const notes = findNotes(cluster, Date.now());
    const program = programName(process.env);
    print({ ...cluster, notes, problems }, formatStatus(cluster, problems, { notes, program, ...selection }));
    if (settings.check && problems.length > 0) exit(EXIT.failure);
  });
}

/** A password is not repeated. */
function selectionOf(given: Given): Selection {
  const names = ['endpoints', 'cacert', 'cert', 'key'].filter((name) => given.has(name));
  return { dataDir: givenDirectory(given), connection: names.flatMap((name) => [`--${name}`, given.get(name) ?? '']) };
}

/** Errors: ExitError if this machine has neither a master's data nor a member at the default endpoint. */
async function assertNotEmpty({ emptyDirectory, connection, timeoutMs }: StatusSettings, host: Host): Promise<void> {
  if (emptyDirectory === undefined || isDefaultFileHidden() || isForbidden(emptyDirectory)) return;
  await host
    .send({}, { url: `${connection.endpoints[0]}/version`, timeoutMs })
    .catch(({ code }: NodeJS.ErrnoException) => {
      if (code !== 'ECONNREFUSED') return;
      const other = 'on a worker node, use a master instead; for another cluster, give --data-dir or --endpoints';
      throw new ExitError(EXIT.failure, `no member is reachable: ${describeEmpty(emptyDirectory)}; ${other}`);
    });
}
