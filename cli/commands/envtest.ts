import type { Command } from 'commander';
import { NEWEST_RELEASE } from '../../apiserver/scheme/releases.ts';
import { prepareEnvtestFolder } from '../envtest/folder.ts';
import { addSettings } from '../flags/add-flags.ts';
import { ENVTEST_FLAGS } from '../flags/envtest-flags.ts';
import { leafCommand } from './leaf.ts';

/** `keelson envtest`: prints a folder in which `etcd` and `kube-apiserver` are links to this program. */
export function envtestCommand(): Command {
  const command = leafCommand('envtest');
  const given = addSettings(command, ENVTEST_FLAGS);
  return command
    .summary("print a folder for KUBEBUILDER_ASSETS, for controller-runtime's envtest")
    .description(
      'Creates a folder in which etcd and kube-apiserver are links to Keelson, and prints its path.\nIt also links to the kubectl on the PATH, if there is one.',
    )
    .option('--dir <DIR>', 'folder to create (default: one in $XDG_CACHE_HOME/keelson or ~/.cache/keelson)')
    .addHelpText(
      'after',
      `\nExample:\n  KUBEBUILDER_ASSETS="$(keelson envtest --emulated-version ${NEWEST_RELEASE})" go test ./...`,
    )
    .allowExcessArguments(false)
    .action(async ({ dir }: { readonly dir?: string }) => {
      const folder = await prepareEnvtestFolder(given, dir);
      process.stdout.write(`${folder}\n`);
    });
}
