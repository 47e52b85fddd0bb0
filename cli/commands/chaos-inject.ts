import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Command } from 'commander';
import type { NamedSetting } from '../../config/describe.ts';
import type { Table, ValuesOf } from '../../config/setting.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { parseFlags, type Values } from '../../config/values.ts';
import { FAULT_KINDS, type Field, parseFault } from '../../fault-injection/catalogue.ts';
import type { Commands, Progress } from '../../fault-injection/control-socket.ts';
import { formerNamesOf } from '../../fault-injection/former-names.ts';
import type { ActiveFault, Fault, RecordedRequest } from '../../fault-injection/types.d.ts';
import { addSettings } from '../flags/add-flags.ts';
import { FAULT_FLAGS, faultField } from '../flags/fault-flags.ts';
import { columns } from '../run/columns.ts';
import { leafCommand } from './leaf.ts';
import { addOutput } from './output.ts';

const DATA_DIR: NamedSetting = {
  name: 'data-dir',
  type: 'directory',
  help: 'the directory of `keelson up`',
  default: './keelson-data',
};
const RUN: NamedSetting = {
  name: 'run',
  type: 'text',
  value: 'CMD',
  help: 'shell command to run after the write and before its response, such as `kill -9 1234` (required)',
};

/** `keelson chaos inject`: faults in a running local cluster. */
export function injectCommand(): Command {
  const command = new Command('inject')
    .summary('inject a fault into a running `keelson up --allow-faults`')
    .addHelpText(
      'after',
      `
Examples:
  keelson up --allow-faults --detach
  keelson chaos inject kill --target leader --for 10s
  keelson chaos inject lose-response --user my-operator --verb create --resource pods --nth 2
  keelson chaos inject list
  keelson chaos inject heal`,
    );
  for (const [kind, { summary, fields }] of Object.entries(FAULT_KINDS)) {
    const group = fields.includes('user') ? 'Faults aimed at one user:' : 'Faults of the control plane:';
    command.addCommand(faultCommand(kind as Fault['kind'], summary, fields).helpGroup(group));
  }
  for (const other of [healCommand(), listCommand(), leaderCommand(), requestsCommand(), endpointsCommand()])
    command.addCommand(other.helpGroup('Other:'));
  return command.helpCommand(false);
}

type Ask = <Name extends keyof Commands>(
  command: { readonly name: Name } & Commands[Name]['given'],
  onProgress?: (progress: Progress) => Promise<void>,
) => Promise<Commands[Name]['result']>;

/** Returns a command whose action gets its flags and a connection to the cluster, and returns its data and text. */
function subcommand(
  command: Command,
  own: readonly NamedSetting[],
  action: (flags: Values<ValuesOf<Table>>, ask: Ask) => Promise<readonly [data: unknown, text: string]>,
): Command {
  const table: Table = Object.fromEntries([...own, DATA_DIR].map((row) => [row.name, row]));
  const given = addSettings(command, table);
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const flags = parseFlags(table, given);
    const dataDir = flags.textOf('data-dir');
    const { sendCommand, ControlError } = await import('../../fault-injection/control-socket.ts');
    const ask: Ask = (sent, onProgress) =>
      sendCommand(dataDir, sent, onProgress).catch((error: NodeJS.ErrnoException) => {
        if (error instanceof ControlError)
          throw error.isUsage ? new UsageError(error.message) : new ExitError(EXIT.failure, error.message);
        if (error.code !== 'ENOENT' && error.code !== 'ECONNREFUSED') throw error;
        throw new ExitError(
          EXIT.failure,
          `no cluster in ${dataDir} takes faults: start one with \`keelson up --allow-faults\``,
        );
      });
    print(...(await action(flags, ask)));
  });
}

function faultCommand(kind: Fault['kind'], summary: string, fields: readonly Field[]): Command {
  const hasHook = kind === 'after-write';
  const own = [...fields.map((field) => FAULT_FLAGS[field]), ...(hasHook ? [RUN] : [])];
  const command = leafCommand(`chaos inject ${kind}`).description(summary).aliases(formerNamesOf('inject', kind));
  return subcommand(command, own, async (flags, ask) => {
    const fault = checked({ kind, ...Object.fromEntries(fields.map((field) => [field, faultField(flags, field)])) });
    if (hasHook && !flags.has('run')) throw new UsageError('--run is required');
    const onProgress = hasHook ? (progress: Progress) => runHook(flags.textOf('run'), progress) : undefined;
    const injected = await ask({ name: 'inject', fault, hasHook }, onProgress);
    if (!hasHook) printWarning(injected);
    return [injected, `Fault ${injected.id}: ${hasHook ? `fired ${injected.fired}×` : injected.text}`];
  });
}

function printWarning({ warning }: ActiveFault): void {
  if (warning !== undefined) process.stderr.write(`keelson: warning: ${warning}\n`);
}

function checked(fault: object): Fault {
  try {
    return parseFault(fault);
  } catch (error) {
    throw error instanceof TypeError ? new UsageError(error.message) : error;
  }
}

async function runHook(line: string, progress: Progress): Promise<void> {
  if ('armed' in progress) {
    printWarning(progress.armed);
    return void process.stderr.write(`keelson: waiting: ${progress.armed.text}\n`);
  }
  const [code] = await once(spawn(line, { shell: true, stdio: ['ignore', 2, 2] }), 'exit');
  if (code !== 0) throw new ExitError(EXIT.failure, `--run: the command failed: ${line}`);
}

function healCommand(): Command {
  const command = leafCommand('chaos inject heal')
    .description('heal one fault, or heal all and wait until the cluster serves')
    .argument('[id]', 'the ID that `list` shows');
  return subcommand(command, [], async (_, ask) => {
    const [id] = command.args;
    if (id !== undefined && !/^\d+$/.test(id)) throw new UsageError(`invalid ID "${id}": must be a number`);
    const healed = await ask({ name: 'heal', id: id === undefined ? undefined : Number(id) });
    return [healed, healed.map((one) => `Healed ${one.id}: ${one.text}`).join('\n') || 'No fault was active.'];
  });
}

function listCommand(): Command {
  return subcommand(leafCommand('chaos inject list').description('list the active faults'), [], async (_, ask) => {
    const active = await ask({ name: 'list' });
    const row = ({ id, fired, text }: ActiveFault): string[] => [String(id), String(fired), text];
    return [
      active,
      active.length === 0 ? 'No fault is active.' : columns([['ID', 'FIRED', 'FAULT'], ...active.map(row)]),
    ];
  });
}

function leaderCommand(): Command {
  return subcommand(
    leafCommand('chaos inject leader').description("print the name of the store's leader"),
    [],
    async (_, ask) => {
      const index = await ask({ name: 'leader' });
      return [{ index, name: `m${index + 1}` }, `m${index + 1}`];
    },
  );
}

function requestsCommand(): Command {
  const user = { ...FAULT_FLAGS.user, help: 'only the requests of this user' };
  return subcommand(
    leafCommand('chaos inject requests').description('list the recorded requests'),
    [user],
    async (flags, ask) => {
      const requests = await ask({ name: 'requests', user: flags.has('user') ? flags.textOf('user') : undefined });
      const head = ['TIME', 'USER', 'VERB', 'RESOURCE', 'NAME', 'CODE', 'REVISION', 'FAULTS'];
      return [requests, columns([head, ...requests.map(requestRow)])];
    },
  );
}

function requestRow(request: RecordedRequest): string[] {
  const { atMs, user, verb, resource, subresource, namespace, name, code, revision, faults } = request;
  const path = (...parts: readonly string[]): string => parts.filter(Boolean).join('/');
  const cells = [new Date(atMs).toISOString().slice(11, 23), user, verb, path(resource, subresource)];
  // Names come from clients, so they must not reach a terminal as control characters.
  return [...cells, path(namespace, name), code, revision, faults.join()].map(
    (cell) => String(cell ?? '').replace(/\p{Cc}/gu, '?') || '-',
  );
}

function endpointsCommand(): Command {
  const command = leafCommand('chaos inject etcd-endpoints').description(
    "print etcd endpoints whose requests get a user's faults",
  );
  return subcommand(command, [FAULT_FLAGS.user], async (flags, ask) => {
    if (!flags.has('user')) throw new UsageError('--user is required');
    const urls = await ask({ name: 'etcd-endpoints', user: flags.textOf('user') });
    return [urls, urls.join(',')];
  });
}
