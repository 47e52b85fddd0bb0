import { chmod, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { clientAt } from '../kit/cluster.ts';
import type { Host, Network } from '../kit/hosts.ts';
import { run } from '../kit/process.ts';

const SCRIPT = join(import.meta.dirname, '../../../docs/operating/trial-node.sh');

/** A node that `docs/operating/trial-node.sh` runs. As a Host, it runs this machine's programs in the node's network. */
export interface TrialNode extends Host {
  readonly name: string;
  /** The addresses of its Pods. */
  readonly podCidr: string;
  /** Runs a shell command inside the node. */
  shell(command: string, input?: string): ReturnType<Host['run']>;
  /** Returns the end of the logs of containerd, the kubelet and kube-proxy. */
  logs(): Promise<string>;
}

/** Returns the directories of the shared libraries in a tree of unpacked Debian packages. */
export const librariesIn = (tree: string): readonly string[] =>
  ['usr/lib', 'lib'].map((lib) => join(tree, lib, `${process.arch === 'arm64' ? 'aarch64' : 'x86_64'}-linux-gnu`));

/** Starts the node `node1` on the network's bridge. It ends with the network. */
export async function startTrialNode(network: Network, folder: string): Promise<TrialNode> {
  const [name, address, podCidr] = ['node1', '192.0.2.100', '10.244.0.0/24'];
  // The node's root is an unprivileged user, who may be unable to reach the checkout. So the programs are mounted here.
  const [debian, kube] = [join(folder, 'debian'), join(folder, 'kube')];
  await Promise.all([mkdir(debian, { recursive: true }), mkdir(kube, { recursive: true }), chmod(folder, 0o755)]);
  const env = {
    PATH: `${debian}/usr/bin:${debian}/usr/sbin:${debian}/bin:${kube}:/usr/sbin:/usr/bin:/sbin:/bin`,
    LD_LIBRARY_PATH: librariesIn(debian).join(':'),
    XTABLES_LIBDIR: `${librariesIn(debian)[0]}/xtables`,
    CNI_PATH: `${debian}/usr/lib/cni`,
  };
  const mounts = [
    clientAt('node'),
    debian,
    dirname(process.env['KEELSON_TEST_KUBELET'] ?? clientAt('conda/bin/kubelet')),
    kube,
  ];
  const mounted = 'mount --bind "$1" "$2" && mount --bind "$3" "$4" && shift 4 && exec bash "$@"';
  const args = ['--mount', 'sh', '-c', mounted, 'sh', ...mounts, SCRIPT, name, 'hub', `${address}/24`, podCidr];
  const script = network.outside.start('unshare', args, { env });
  const ready = /--target (\d+)\n/;
  await script.waitFor(ready, 120_000);
  const pid = Number(ready.exec(script.output())?.[1]);
  const shell: TrialNode['shell'] = (command, input = '') =>
    run('nsenter', ['--all', `--target=${pid}`, 'sh', '-ec', command], { env, input, timeoutMs: 240_000 });
  return {
    ...network.enter(pid, address),
    name,
    podCidr,
    shell,
    logs: async () => (await shell('tail -n 30 /var/log/*.log | cut -c-400')).stdout,
  };
}
