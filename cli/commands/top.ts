import type { Command } from 'commander';
import { invalidValue } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { addOutput } from './output.ts';

const TOP_FLAGS = {
  kubeconfig: { type: 'file', help: 'kubeconfig of an administrator (default: KUBECONFIG, then ~/.kube/config)' },
  context: { type: 'text', value: 'NAME', help: 'the context of the kubeconfig (default: its current context)' },
  'data-dir': {
    type: 'directory',
    help: "the data directory of `keelson up` or of a master (default: this machine's master, if there is no kubeconfig)",
  },
  by: {
    type: 'text',
    value: 'TABLE',
    help: 'the table to show: user, namespace, resource or all',
    choices: ['user', 'namespace', 'resource', 'all'],
    default: 'all',
  },
  sort: {
    type: 'text',
    value: 'COLUMN',
    help: 'the column to sort by: cpu, memory, stored, writes, watches, requests or rejected',
    choices: ['cpu', 'memory', 'stored', 'writes', 'watches', 'requests', 'rejected'],
    default: 'cpu',
  },
  limit: {
    type: 'integer',
    min: 0,
    help: 'rows of each table; 0 for all (default: as many as fit a live view, otherwise 10, and all in JSON)',
  },
  once: { type: 'switch', help: 'print once, also on a terminal' },
  interval: { type: 'duration', help: 'pause between the refreshes of a live view', default: '2s' },
  timeout: { type: 'duration', help: "timeout for each server's response", default: '3s' },
} as const;

const MIN_MS = 100;
const MAX_MS = 3_600_000;

/** `keelson top`: who is loading the control plane. */
export function topCommand(): Command {
  const command = leafCommand('top')
    .summary('show who is loading the control plane')
    .description(
      'Shows CPU time, memory, stored bytes, writes, watches and requests by user, namespace and resource, summed over all API servers. On a terminal it refreshes until Ctrl-C. It needs permission to get /keelson/v1/usage, and exits with 1 if no server reports.',
    );
  const given = addSettings(command, TOP_FLAGS);
  command.addHelpText(
    'after',
    `
Examples:
  keelson top
  keelson top --by namespace --sort stored --once
  keelson top --kubeconfig admin.kubeconfig -o json`,
  );
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const flags = parseFlags(TOP_FLAGS, given);
    for (const name of ['interval', 'timeout'] as const)
      if (flags.get(name) < MIN_MS || flags.get(name) > MAX_MS)
        throw invalidValue(name, given.get(name) ?? '', 'must be from 100ms to 1h');
    const [{ connect }, { formatUsage, selectRows }, { showLive }] = await Promise.all([
      import('../top/connect.ts'),
      import('../top/text.ts'),
      import('../top/live.ts'),
    ]);
    const by = flags.get('by');
    const view = {
      table: by === 'all' ? undefined : (`${by}s` as const),
      sort: flags.get('sort'),
      limit: flags.get('limit'),
    };
    const choice = {
      kubeconfig: flags.get('kubeconfig'),
      context: flags.get('context'),
      dataDir: flags.given('data-dir'),
    };
    const { reader, close } = await connect(choice, flags.get('timeout'));
    try {
      const usage = await reader.read();
      const isLive = process.stdout.isTTY && !flags.get('once') && command.opts()['output'] === 'text';
      if (isLive && process.env['TERM'] !== 'dumb')
        await showLive(reader, { first: usage, view, intervalMs: flags.get('interval') });
      else print(selectRows(usage, view), formatUsage(usage, view).join('\n'));
    } finally {
      close();
    }
  });
}
