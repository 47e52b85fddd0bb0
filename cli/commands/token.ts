import { Command } from 'commander';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { addSettings } from '../flags/add-flags.ts';
import { columns } from '../run/columns.ts';
import { leafCommand } from './leaf.ts';
import { localHost, localMachine } from './machine.ts';
import { addOutput, printLine } from './output.ts';

/** A token is useless after its CA has expired. */
const MAX_TTL_MS = 87_600 * 3_600_000;

const CREATE_FLAGS = {
  ...MASTER_DIRECTORY_FLAG,
  node: { type: 'switch', help: 'create a token for nodes, and print a kubeadm join command' },
  ttl: { type: 'period', help: 'how long the token is valid', default: '24h' },
  server: {
    type: 'urls',
    value: 'URL',
    lastWins: true,
    help: "the address of the API in the command (default: this master's, or for nodes kubeadm's controlPlaneEndpoint)",
  },
} as const;

/** `keelson token`: the tokens with which masters and nodes join. */
export function tokenCommand(): Command {
  const command = new Command('token').summary('create, list and delete the tokens with which masters and nodes join');
  return command
    .addCommand(createCommand())
    .addCommand(generateCommand())
    .addCommand(listCommand())
    .addCommand(deleteCommand());
}

function createCommand(): Command {
  const command = leafCommand('token create')
    .summary('create a token and print the join command')
    .description(
      'Creates a token and prints the command that joins another master, or a node. Until it expires or is deleted, the token of a master gives full control of the cluster.',
    );
  const given = addSettings(command, CREATE_FLAGS);
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const flags = parseFlags(CREATE_FLAGS, given);
    const ttlMs = flags.get('ttl');
    const [server] = flags.get('server');
    if (server?.startsWith('http:')) throw new UsageError('--server must be an https URL');
    if (ttlMs > MAX_TTL_MS) throw new UsageError('--ttl must be at most 87600h');
    if (ttlMs <= 0) throw new UsageError('--ttl must be positive: every token expires');
    const { createFor } = await import('../../server/master/membership/token-commands.ts');
    const created = await createFor(await localMachine(masterDirectory(given)), {
      ttlMs,
      server,
      isForNode: flags.get('node'),
    });
    print(created, created.command);
  });
}

function generateCommand(): Command {
  const command = leafCommand('token generate')
    .summary('print a token for masters that do not exist yet')
    .description(
      'Prints a random pre-shared token, without contacting a cluster. A master that starts with it makes it valid for 24 hours, or with --token-never-expires until it is deleted.',
    );
  return command.allowExcessArguments(false).action(async () => {
    const { generateToken } = await import('../../server/master/membership/preshared-token.ts');
    printLine(generateToken((await localHost()).random));
  });
}

function listCommand(): Command {
  const command = leafCommand('token list').summary('list the tokens, without their secrets');
  const given = addSettings(command, MASTER_DIRECTORY_FLAG);
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const { listFor } = await import('../../server/master/membership/token-commands.ts');
    const tokens = await listFor(await localMachine(masterDirectory(given)));
    const rows = tokens.map(({ id, joins, expires = 'never', expired }) => [
      id,
      joins,
      expires,
      expired ? 'expired' : 'valid',
    ]);
    print(tokens, columns([['ID', 'JOINS', 'EXPIRES', 'STATE'], ...rows]));
  });
}

function deleteCommand(): Command {
  const command = leafCommand('token delete').summary('delete a token').argument('<id>', 'the token or its id');
  const given = addSettings(command, MASTER_DIRECTORY_FLAG);
  return command.allowExcessArguments(false).action(async (which: string) => {
    const { deleteFor } = await import('../../server/master/membership/token-commands.ts');
    printLine(`deleted the token ${await deleteFor(await localMachine(masterDirectory(given)), which)}`);
  });
}
