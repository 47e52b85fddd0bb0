import { Command } from 'commander';
import { addSettings } from '../flags/add-flags.ts';
import { STATUS_FLAGS, statusSettings } from '../flags/status-options.ts';

/** `keelson status`: a one-screen summary of a cluster. */
export function statusCommand(): Command {
  const command = new Command('status')
    .summary('show members, leader, sizes, alarms and API servers')
    .description(
      'Queries every member of a Keelson or etcd cluster, and the API servers of a local cluster. An unreachable server is shown as down; the exit code is 1 only if no member is reachable. Connection flags can come from the environment as for etcdctl (ETCDCTL_ENDPOINTS, ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY, ETCDCTL_USER).',
    );
  const given = addSettings(command, STATUS_FLAGS);
  command.addHelpText(
    'after',
    `
Examples:
  keelson status
  keelson status --data-dir /tmp/demo
  keelson status --endpoints https://10.0.0.1:2379 --cacert ca.crt --cert client.crt --key client.key --json`,
  );
  return command.allowExcessArguments(false).action(async () => {
    const settings = statusSettings(given, process.env);
    const { clusterStatus, statusText } = await import('../run/status.ts');
    const status = await clusterStatus(settings);
    process.stdout.write(settings.json ? `${JSON.stringify(status, undefined, 2)}\n` : statusText(status));
  });
}
