/** An imitation of the sites that `--install` downloads from, with real programs. */

import { join } from 'node:path';
import { clientAt } from '../../kit/cluster.ts';
import { output, run } from '../../kit/process.ts';
import { KUBELET_UNIT, OUTSIDE } from './files.ts';
import type { Rack } from './machine.ts';

export const MIRROR = `http://${OUTSIDE}`;
/** Leaves a machine without the programs that the mirror has, except for runc. */
export const UNINSTALL =
  'sudo dpkg --purge containerd; sudo rm -r /usr/bin/kube* /opt/cni /lib/systemd/system/kubelet.service';

const SLOW = { timeoutMs: 600_000 };
const ROOT = 'machines/root';

/** Starts the server. Its file names are written out here, so that they test those of the table of components. */
export function startMirror({ folder, outside }: Rack) {
  const site = join(folder, 'mirror');
  const serve = `mkdir -p ${site}; exec ${clientAt(ROOT)}/bin/busybox httpd -f -p ${OUTSIDE}:80 -h ${site}`;
  outside.start('sh', ['-c', serve]);
  async function release(repository: string, version: string, script: string): Promise<string> {
    const place = `${site}/github.com/${repository}/releases/download/v${version}`;
    await output(
      run('sh', ['-ec', `arch=$(dpkg --print-architecture); mkdir -p ${place}; cd ${place}; ${script}`], SLOW),
    );
    return version;
  }
  return {
    /** Publishes a containerd of clients.sh, and returns its version. */
    async addContainerd(client = ROOT): Promise<string> {
      const version = await versionOf(`${client}/usr/bin/containerd`);
      const script = `name=containerd-${version}-linux-$arch.tar.gz
        tar -C ${clientAt(client)}/usr -c bin/containerd bin/containerd-shim-runc-v2 bin/ctr | gzip -1 > $name
        sha256sum $name > $name.sha256sum`;
      return release('containerd/containerd', version, script);
    },
    /** Publishes runc, and returns its version. */
    async addRunc(): Promise<string> {
      const script = `cp ${clientAt('runc/bin/runc')} runc.$arch; sha256sum runc.$arch > runc.sha256sum`;
      return release('opencontainers/runc', await versionOf('runc/bin/runc'), script);
    },
    /** Replaces Kubernetes' packages and their key. */
    async addKubernetes(client = 'conda'): Promise<void> {
      const args = [clientAt(ROOT), clientAt(`${client}/bin/kubelet`), `${site}/pkgs.k8s.io/core:/stable:/v1.34/deb`];
      await output(run('bash', ['test/conformance/machines/mirror.sh', ...args], { ...SLOW, input: KUBELET_UNIT }));
    },
  };
}

const versionOf = async (program: string): Promise<string> =>
  /\d+\.\d+\.\d+/.exec(await output(run(clientAt(program), ['--version'], SLOW)))?.[0] ?? '';
