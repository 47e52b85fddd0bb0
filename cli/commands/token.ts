import { Command } from 'commander';
import { addFlags } from '../flags/add-flags.ts';
import { type Flag, FlagReader } from '../flags/flag.ts';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../flags/master-flags.ts';
import { columns } from '../run/columns.ts';
import { UsageError } from '../usage-error.ts';
import { addOutput, say } from './output.ts';

const TTL_FLAG: Flag = { name: 'ttl', value: 'DURATION', help: 'how long the token is valid', default: '24h' };

/** `keelson token`: the tokens with which masters join. */
export function tokenCommand(): Command {
  const command = new Command('token').summary('create, list and delete the tokens with which masters join');
  return command.addCommand(createCommand()).addCommand(listCommand()).addCommand(deleteCommand());
}

function createCommand(): Command {
  const command = new Command('create')
    .summary('create a token and print the join command')
    .description(
      'Creates a token and prints the command that joins another master. Until it expires or is deleted, the token gives full control of the cluster.',
    );
  const given = addFlags(command, [MASTER_DIRECTORY_FLAG, TTL_FLAG]);
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const ttlMs = new FlagReader([TTL_FLAG], given).durationMs('ttl');
    if (ttlMs <= 0) throw new UsageError('--ttl must be positive: every token expires');
    const { createFor } = await import('../master/token-commands.ts');
    const created = await createFor(masterDirectory(given), ttlMs);
    print(created, created.command);
  });
}

function listCommand(): Command {
  const command = new Command('list').summary('list the tokens, without their secrets');
  const given = addFlags(command, [MASTER_DIRECTORY_FLAG]);
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const { listFor } = await import('../master/token-commands.ts');
    const tokens = await listFor(masterDirectory(given));
    const rows = tokens.map(({ id, expires, expired }) => [id, expires, expired ? 'expired' : 'valid']);
    print(tokens, columns([['ID', 'EXPIRES', 'STATE'], ...rows]));
  });
}

function deleteCommand(): Command {
  const command = new Command('delete').summary('delete a token').argument('<id>', 'the token or its id');
  const given = addFlags(command, [MASTER_DIRECTORY_FLAG]);
  return command.allowExcessArguments(false).action(async (which: string) => {
    const { deleteFor } = await import('../master/token-commands.ts');
    say(`deleted the token ${await deleteFor(masterDirectory(given), which)}`);
  });
}
