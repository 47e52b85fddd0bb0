/** An imitation of the sites that `--install` downloads from, with real programs. */

import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { buildOnce } from '../../kit/build-cache.ts';
import { clientAt } from '../../kit/cluster.ts';
import { output, run } from '../../kit/process.ts';
import { KUBELET_UNIT, OUTSIDE } from './files.ts';
import type { Rack } from './machine.ts';
import { keyOnMachines } from './package.ts';

export const MIRROR = `http://${OUTSIDE}`;
/** Leaves a machine without the programs that the mirror has, except for runc. */
export const UNINSTALL =
  'sudo dpkg --purge containerd; sudo rm -r /usr/bin/kube* /opt/cni /lib/systemd/system/kubelet.service';

const SLOW = { timeoutMs: 600_000 };
const ROOT = 'machines/root';
const SCRIPT = 'test/conformance/machines/mirror.sh';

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
      const script = `arch=$(dpkg --print-architecture); name=containerd-${version}-linux-$arch.tar.gz
        tar -C ${clientAt(client)}/usr -c bin/containerd bin/containerd-shim-runc-v2 bin/ctr | gzip -1 > $name
        sha256sum $name > $name.sha256sum`;
      const files = await buildOnce(
        { name: `mirror-containerd-${basename(client)}`, key: keyOnMachines(script) },
        (cwd) => output(run('sh', ['-ec', script], { ...SLOW, cwd })),
      );
      return release('containerd/containerd', version, `ln -s ${files}/* .`);
    },
    /** Publishes runc, and returns its version. */
    async addRunc(): Promise<string> {
      const script = `cp ${clientAt('runc/bin/runc')} runc.$arch; sha256sum runc.$arch > runc.sha256sum`;
      return release('opencontainers/runc', await versionOf('runc/bin/runc'), script);
    },
    /** Replaces Kubernetes' packages and their key. */
    async addKubernetes(client = 'conda'): Promise<void> {
      const kubelet = `${client}/bin/kubelet`;
      const key = keyOnMachines(readFileSync(SCRIPT, 'utf8'), KUBELET_UNIT, await versionOf(kubelet));
      const files = await buildOnce({ name: `mirror-kubernetes-${client}`, key }, (target) =>
        output(run('bash', [SCRIPT, clientAt(ROOT), clientAt(kubelet), target], { ...SLOW, input: KUBELET_UNIT })),
      );
      const place = `${site}/pkgs.k8s.io/core:/stable:/v1.34`;
      await output(run('sh', ['-ec', `mkdir -p ${place}; ln -sfn ${files} ${place}/deb`]));
    },
  };
}

const versionOf = async (program: string): Promise<string> =>
  /\d+\.\d+\.\d+/.exec(await output(run(clientAt(program), ['--version'], SLOW)))?.[0] ?? '';
