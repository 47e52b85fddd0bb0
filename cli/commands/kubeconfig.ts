import type { Command } from 'commander';
import { givenDirectory, INSTALLATION_FLAG } from '../../config/master-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';

const FLAGS = {
  ...INSTALLATION_FLAG,
  user: { type: 'text', value: 'NAME', help: 'the user (default: the administrator)' },
  group: { type: 'list', help: "the user's groups; repeatable" },
  server: { type: 'text', value: 'URL', help: "the address of the API (default: this master's)" },
} as const;

/** `keelson kubeconfig`: credentials for a user. */
export function kubeconfigCommand(): Command {
  const command = leafCommand('kubeconfig')
    .summary('print a kubeconfig for the administrator or another user')
    .description(
      'Prints a kubeconfig with a new client certificate, which is valid for a year; masters can revoke it with keelson certs revoke. A user has only the permissions that RBAC gives to the name and the groups.',
    );
  const given = addSettings(command, FLAGS);
  command.addHelpText(
    'after',
    `
Example:
  keelson kubeconfig --user alice --group developers > alice.kubeconfig`,
  );
  return command.allowExcessArguments(false).action(async () => {
    const flags = parseFlags(FLAGS, given);
    const user = given.get('user');
    const server = given.get('server');
    if (user === '') throw new UsageError('--user is empty');
    if (user === undefined && flags.has('group')) throw new UsageError('--group needs --user');
    if (server !== undefined && !(/^https:\/\/\S+$/.test(server) && URL.canParse(server)))
      throw new UsageError(`invalid value "${server}" for --server: must be an https URL`);
    const { issueKubeconfig } = await import('../certs/commands.ts');
    process.stdout.write(await issueKubeconfig(givenDirectory(given), { user, groups: flags.get('group'), server }));
  });
}
