import { type Command, Option } from 'commander';
import { parseFlags } from '../../config/values.ts';
import { addSettings } from '../flags/add-flags.ts';
import { STORED_DATA_FLAGS } from '../flags/check-store-flags.ts';
import type { InspectOptions } from '../past/inspect.ts';
import { leafCommand } from './leaf.ts';

/** `keelson snapshot inspect`: the Kubernetes objects in a snapshot file. */
export function inspectCommand(): Command {
  const command = leafCommand('snapshot inspect')
    .summary('print the Kubernetes objects in a snapshot file')
    .description(
      'Reads Kubernetes objects from a snapshot of etcd or Keelson, without a server. It decodes JSON and protobuf, and decrypts with the keys of the master on this machine or with --encryption-provider-config. The exit code is 1 if an object is missing or cannot be read.',
    )
    .argument('<file>', 'file to read')
    .argument('[object...]', 'KIND or KIND/NAME (default: all kinds)')
    .option('-n, --namespace <NAME>', 'only this namespace (default: all)')
    .addOption(
      new Option('-o, --output <FORMAT>', 'text, yaml or json').choices(['text', 'yaml', 'json']).default('text'),
    );
  const given = addSettings(command, STORED_DATA_FLAGS);
  command.addHelpText(
    'after',
    `
Examples:
  keelson snapshot inspect backup.db
  keelson snapshot inspect backup.db deployments -n shop
  keelson snapshot inspect backup.db secret/db -n shop -o yaml --encryption-provider-config encryption.yaml`,
  );
  return command.action(async (file: string, words: string[], options: InspectOptions) => {
    const { inspectSnapshot } = await import('../past/inspect.ts');
    await inspectSnapshot(file, { ...options, words, flags: parseFlags(STORED_DATA_FLAGS, given) });
  });
}
