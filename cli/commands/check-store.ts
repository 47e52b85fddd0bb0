import { type Command, Option } from 'commander';
import { EXIT } from '../../config/usage-error.ts';
import { addSettings } from '../flags/add-flags.ts';
import { CHECK_STORE_FLAGS } from '../flags/check-store-flags.ts';
import { leafCommand } from './leaf.ts';

/** `keelson check-store`: lists the objects that Keelson could not read or would not write back unchanged. */
export function checkStoreCommand(exit: (code: number) => void): Command {
  const command = leafCommand('check-store')
    .summary('list the objects of a store that Keelson could not read or write back unchanged')
    .description(
      "Checks the Kubernetes objects in a running store or a snapshot file, and writes nothing. On a master, it needs no flags. Run it before you start Keelson's API server on data that a kube-apiserver wrote. The exit code is 0 if there are no findings, and 1 if there are findings or the store is unreachable.",
    );
  const given = addSettings(command, CHECK_STORE_FLAGS);
  command.addOption(
    new Option('-o, --output <FORMAT>', 'output format: text or json').choices(['text', 'json']).default('text'),
  );
  command.addHelpText(
    'after',
    `
Examples:
  sudo keelson check-store
  keelson check-store --endpoints https://10.0.0.1:2379 --cacert ca.crt --cert client.crt --key client.key
  keelson check-store --snapshot backup.db --encryption-provider-config encryption.yaml -o json`,
  );
  return command.allowExcessArguments(false).action(async ({ output }: { readonly output: string }) => {
    const { checkStoreSettings } = await import('../flags/check-store-options.ts');
    const settings = checkStoreSettings(given, process.env);
    const { reportText, runCheck } = await import('../run/check-store.ts');
    const report = await runCheck(settings);
    process.stdout.write(
      output === 'json' ? `${JSON.stringify(report, undefined, 2)}\n` : reportText(report, settings),
    );
    if (report.findings.length > 0) exit(EXIT.failure);
  });
}
