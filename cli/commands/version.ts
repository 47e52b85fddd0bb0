import { Command, Option } from 'commander';
import { versionDocument } from '../../apiserver/version.ts';
import { VERSION } from '../../base/version.ts';
import { ETCD_SERVER_VERSION } from '../../client/etcd/etcd-version.ts';
import { DIRECTORY_FORMAT } from '../../member/start/metadata.ts';

/** `keelson version`: the versions of this program and of the APIs that it serves. */
export function versionCommand(): Command {
  return new Command('version')
    .summary('print the versions of Keelson and of the APIs it serves')
    .description(
      'Prints the version of this program, the etcd and Kubernetes releases whose APIs it serves, and the format of new data directories.',
    )
    .addOption(new Option('-o, --output <FORMAT>', 'text or json').choices(['text', 'json']).default('text'))
    .addOption(new Option('--json', 'the same as -o json').implies({ output: 'json' }))
    .addOption(new Option('--kubernetes', 'print what `kube-apiserver --version` prints').hideHelp())
    .allowExcessArguments(false)
    .action(({ output, kubernetes }: { readonly output: string; readonly kubernetes?: true }) => {
      const { gitVersion } = versionDocument();
      if (kubernetes === true) {
        process.stdout.write(`Kubernetes ${String(gitVersion)}\n`);
        return;
      }
      const versions = {
        keelson: VERSION,
        etcd: ETCD_SERVER_VERSION,
        kubernetes: String(gitVersion),
        node: process.version,
        dataFormat: DIRECTORY_FORMAT,
      };
      process.stdout.write(
        output === 'json'
          ? `${JSON.stringify(versions)}\n`
          : `Keelson: ${versions.keelson}\netcd API: ${versions.etcd}\nKubernetes API: ${versions.kubernetes}\nNode: ${versions.node}\nData format: ${versions.dataFormat}\n`,
      );
    });
}
