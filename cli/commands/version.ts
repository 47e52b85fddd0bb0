import { type Command, Option } from 'commander';
import { RELEASES } from '../../apiserver/scheme/releases.ts';
import { gitVersionOf } from '../../apiserver/version.ts';
import { VERSION } from '../../base/version.ts';
import { RELEASE_ROW } from '../../config/table/release.ts';
import { parseFlags } from '../../config/values.ts';
import { ETCD_SERVER_VERSION } from '../../etcd-client/etcd-version.ts';
import { DIRECTORY_FORMAT } from '../../member/start/metadata.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';

const VERSION_FLAGS = { 'emulated-version': { ...RELEASE_ROW, help: 'Kubernetes release to print the version of' } };

/** `keelson version`: the versions of this program and of the APIs that it serves. */
export function versionCommand(): Command {
  const command = leafCommand('version');
  const given = addSettings(command, VERSION_FLAGS);
  return command
    .summary('print the versions of Keelson and of the APIs it serves')
    .description(
      'Prints the version of this program, the etcd and Kubernetes releases whose APIs it serves, and the format of new data directories.',
    )
    .addOption(new Option('-o, --output <FORMAT>', 'text or json').choices(['text', 'json']).default('text'))
    .addOption(new Option('--json', 'the same as -o json').implies({ output: 'json' }))
    .addOption(new Option('--kubernetes', 'print what `kube-apiserver --version` prints').hideHelp())
    .allowExcessArguments(false)
    .action(({ output, kubernetes }: { readonly output: string; readonly kubernetes?: true }) => {
      const gitVersion = gitVersionOf(parseFlags(VERSION_FLAGS, given).get('emulated-version'));
      if (kubernetes === true) {
        process.stdout.write(`Kubernetes ${gitVersion}\n`);
        return;
      }
      const versions = {
        keelson: VERSION,
        etcd: ETCD_SERVER_VERSION,
        kubernetes: gitVersion,
        kubernetesReleases: RELEASES,
        node: process.version,
        dataFormat: DIRECTORY_FORMAT,
      };
      process.stdout.write(
        output === 'json'
          ? `${JSON.stringify(versions)}\n`
          : `Keelson: ${versions.keelson}\netcd API: ${versions.etcd}\nKubernetes API: ${versions.kubernetes}\nKubernetes releases: ${RELEASES.join(', ')}\nNode: ${versions.node}\nData format: ${versions.dataFormat}\n`,
      );
    });
}
