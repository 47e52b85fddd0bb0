import { cp, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { client, clientAt, KEELSON } from '../../kit/cluster.ts';
import type { Host, Network } from '../../kit/hosts.ts';
import { WAIT } from '../../kit/masters.ts';
import { output, type Running, type RunResult } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { librariesIn, startTrialNode, type TrialNode } from '../trial-node.ts';

/** A machine with its own network, host name, /etc, /var/lib and /var/log. Commands start in /var/lib. */
export interface KubeadmMaster {
  readonly name: string;
  readonly address: string;
  /** Has the machine's `etc`, `lib` and `log`. */
  readonly home: string;
  /** A script that runs its arguments on the machine, with keelson, kubectl, kubeadm, etcdctl and etcdutl in PATH. */
  readonly enter: string;
  shell(command: string, input?: string): Promise<RunResult>;
  start(command: string): Running;
}

export interface KubeadmOptions {
  readonly folder: string;
  /** etcd then runs on the same machines, but is unknown to kubeadm, and the key of its CA is not there. */
  readonly isEtcdExternal?: boolean;
  /** A script that changes the manifests in its directory before the kubelet sees them. */
  readonly edit?: string;
}

const SHARED = ['ca', 'front-proxy-ca', 'etcd/ca']
  .flatMap((name) => [`${name}.crt`, `${name}.key`])
  .concat('sa.key', 'sa.pub');
/** The machines have no other variable of the test's. A second thread of Go would mostly look for work. */
const GO = [`GOGC=${process.env['GOGC'] ?? 100}`, 'GOMAXPROCS=1'];
const phase = (name: string): string => `kubeadm init phase ${name} --config /etc/kubeadm.yaml`;

/**
 * Starts the real control plane on each host, from the files that `kubeadm init phase` writes, and behind haproxy if
 * there are several. It ends with the network.
 */
export async function startKubeadmCluster(
  network: Network,
  options: KubeadmOptions,
): Promise<readonly [KubeadmMaster, ...KubeadmMaster[]]> {
  const { folder, isEtcdExternal = false, edit = '' } = options;
  await mkdir(join(folder, 'bin'));
  await writeFile(join(folder, 'bin/keelson'), `#!/bin/sh\nexec node '${KEELSON}' "$@"\n`, { mode: 0o755 });
  const [first, ...others] = await Promise.all(network.hosts.map((host, i) => bootMachine(host, `m${i + 1}`, folder)));
  if (first === undefined) throw new Error('the network has no hosts');
  const masters = [first, ...others] as const;
  const endpoint = others.length > 0 ? await startBalancer(network, folder) : first.address;
  const version = (await output(first.shell('kubeadm version -o short'))).replace(/[-+\n].*/s, '');
  for (const master of masters) {
    await writeFile(join(master.home, 'etc/kubeadm.yaml'), configuration(master, { masters, endpoint, version }));
    for (const file of master === first ? [] : SHARED)
      await cp(join(first.home, 'etc/kubernetes/pki', file), join(master.home, 'etc/kubernetes/pki', file));
    await output(master.shell(['certs all', 'kubeconfig all'].map(phase).join('\n')));
  }
  const external =
    'sed -i "s/ name: etcd$/ name: external/" etcd.yaml; mv etcd.yaml external.yaml; mv ../pki/etcd/ca.key /var/lib/etcd-ca.key';
  // The stand-in for the kubelet waits while this file exists.
  const steps = [
    'touch /etc/kubelet-paused',
    ...['etcd local', 'control-plane all'].map(phase),
    'cd /etc/kubernetes/manifests',
    isEtcdExternal ? external : '',
    edit,
    'rm /etc/kubelet-paused',
  ];
  await Promise.all(masters.map((master) => output(master.shell(steps.join('\n')))));
  for (const master of masters) await untilReady(master);
  await output(first.shell(['upload-config kubeadm', 'bootstrap-token'].map(phase).join('\n')));
  return masters;
}

/** Waits until the API server on a master is ready. */
export async function untilReady({ name, address, shell }: KubeadmMaster): Promise<void> {
  const probe = `cd /etc/kubernetes/pki; curl -fsS -m 30 --cacert ca.crt \\
    --cert apiserver-kubelet-client.crt --key apiserver-kubelet-client.key https://${address}:6443/readyz`;
  await eventually(`the API server of ${name}`, () => output(shell(probe)), { ...WAIT, everyMs: 1000 });
}

/** Starts the real node `node1`, and joins it with kubeadm. Its only image is localhost/busybox:1. */
export async function joinNode(network: Network, master: KubeadmMaster): Promise<TrialNode> {
  const node = await startTrialNode(network, dirname(master.home));
  const command = await output(
    master.shell(`${phase('upload-config kubelet')} >&2; kubeadm token create --print-join-command`),
  );
  // That check needs the kernel's configuration file, which not every machine has.
  await output(node.shell(`${command.trim()} --ignore-preflight-errors=SystemVerification`));
  await eventually('the registration of node1', () => output(master.shell('kubectl get node node1')), WAIT);
  return node;
}

async function bootMachine(host: Host, name: string, folder: string): Promise<KubeadmMaster> {
  const home = join(folder, name);
  const tools = [process.execPath, client('ETCD'), client('ETCDCTL'), clientAt('conda/bin/kubeadm')].map(dirname);
  const PATH = [join(folder, 'bin'), ...tools, '/usr/sbin:/usr/bin:/sbin:/bin'].join(':');
  const boot = `mkdir -p "$1/etc" "$1/lib" "$1/log"; cd "$1"; hostname ${name}
    for file in passwd group hosts ld.so.cache alternatives; do cp -a /etc/$file etc; done
    mount -n --bind etc /etc; mount -n --bind lib /var/lib; mount -n --bind log /var/log; exec node "$2"`;
  const script = join(import.meta.dirname, 'static-pods.js');
  const kubelet = host.start('unshare', [
    '--mount',
    '--uts',
    'env',
    '-i',
    `PATH=${PATH}`,
    ...GO,
    'sh',
    '-ec',
    boot,
    'sh',
    home,
    script,
  ]);
  await kubelet.waitFor(/ready/, WAIT.timeoutMs);
  const enter = join(home, 'enter');
  const environment = `env -i -C /var/lib PATH='${PATH}' ${GO.join(' ')} HOME=/var/lib KUBECONFIG=/etc/kubernetes/admin.conf`;
  await writeFile(enter, `#!/bin/sh\nexec nsenter --net --mount --uts --target ${kubelet.pid} ${environment} "$@"\n`, {
    mode: 0o755,
  });
  return {
    name,
    address: host.address,
    home,
    enter,
    shell: (command, input = '') => host.run(enter, ['sh', '-ec', command], { input, ...WAIT }),
    start: (command) => host.start(enter, ['sh', '-c', `exec ${command}`]),
  };
}

async function startBalancer({ outside, hosts }: Network, folder: string): Promise<string> {
  const file = join(folder, 'haproxy.cfg');
  const lines = [
    ...['listen api', `bind ${outside.address}:6443`, 'retries 3', 'option redispatch 1'],
    ...['timeout connect 2s', 'timeout client 1h', 'timeout server 1h'],
    ...hosts.map(({ address }) => `server ${address} ${address}:6443`),
  ];
  await writeFile(file, `${lines.join('\n  ')}\n`);
  const tree = clientAt('haproxy');
  const env = { LD_LIBRARY_PATH: librariesIn(tree).join(':') };
  outside.start(join(tree, 'usr/sbin/haproxy'), ['-db', '-n', '200', '-f', file], { env });
  return outside.address;
}

function configuration(
  { name, address }: KubeadmMaster,
  {
    masters,
    endpoint,
    version,
  }: { readonly masters: readonly KubeadmMaster[]; readonly endpoint: string; readonly version: string },
): string {
  const peers = masters.map((each) => `${each.name}=https://${each.address}:2380`).join();
  return `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: ${address}}
nodeRegistration: {name: ${name}, criSocket: "unix:///var/lib/no-runtime.sock"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: ${version}
controlPlaneEndpoint: ${endpoint}:6443
networking: {podSubnet: 10.244.0.0/16}
etcd: {local: {imageTag: 3.5.16-0, extraArgs: [{name: initial-cluster, value: "${peers}"}]}}
`;
}
