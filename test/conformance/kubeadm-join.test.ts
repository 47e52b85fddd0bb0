import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { client, KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { eventually, type RunResult } from '../kit/process.ts';
import { createNetwork } from './hosts.ts';
import { serveRuntime } from './kube-components/cri/serve.ts';

/**
 * An unmodified kubeadm and kubelet join a master with the command that `keelson token create --node` prints. The
 * container runtime is simulated.
 */

const { KEELSON_TEST_KUBEADM: KUBEADM, KEELSON_TEST_KUBELET: KUBELET } = process.env;
const skip = KUBEADM === undefined || KUBELET === undefined ? 'kubeadm or kubelet is not named' : false;
const WAIT = { timeoutMs: 120_000, everyMs: 500 };

/**
 * Gives the node its own /etc and /var, runs kubeadm, and starts the kubelet as its unit file would. kubeadm has no
 * PATH, so it cannot call this machine's systemctl. Arguments: a directory, kubelet, kubeadm and its arguments.
 */
const NODE = `set -e
dir=$1 kubelet=$2; shift 2
cp -a /etc "$dir/etc"; rm -rf "$dir/etc/kubernetes"; mount --bind "$dir/etc" /etc
mount -t tmpfs none /var/lib; mount -t tmpfs none /var/log
(PATH=/none "$@" || kill $$) &
until [ -s /etc/kubernetes/bootstrap-kubelet.conf ] && [ -s /var/lib/kubelet/kubeadm-flags.env ]; do sleep 0.2; done
exec "$kubelet" --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf \\
  --config=/var/lib/kubelet/config.yaml --config-dir="$dir/config" --hostname-override=node1 --node-ip=192.0.2.2`;

/** The settings of a kubelet that may not manage cgroups, swap or iptables. */
const unprivileged = (folder: string): string =>
  JSON.stringify({
    ...{ apiVersion: 'kubelet.config.k8s.io/v1beta1', kind: 'KubeletConfiguration', cgroupDriver: 'cgroupfs' },
    ...{ cgroupsPerQOS: false, enforceNodeAllocatable: [], failCgroupV1: false, failSwapOn: false },
    ...{ makeIPTablesUtilChains: false, localStorageCapacityIsolation: false, resolvConf: '' },
    ...{ podLogsDir: join(folder, 'logs'), volumePluginDir: join(folder, 'plugins') },
    containerRuntimeEndpoint: `unix://${join(folder, 'cri.sock')}`,
  });

async function output(running: Promise<RunResult>): Promise<string> {
  const { code, stdout, stderr } = await running;
  assert.equal(code, 0, stderr);
  return stdout;
}

test('kubeadm joins a node, whose logs need no flags', { skip }, async (t) => {
  const folder = await temporaryFolder();
  const file = (name: string): string => join(folder.path, name);
  const network = await createNetwork(2);
  const runtime = await serveRuntime(file('cri.sock'), () => '');
  t.after(async () => {
    await network.close();
    await runtime.close();
    await folder.remove();
  });
  const [master, node] = network.hosts;
  assert.ok(master !== undefined && node !== undefined);
  const keelson = (...args: readonly string[]): Promise<RunResult> =>
    master.run(process.execPath, [KEELSON, ...args], { cwd: folder.path, timeoutMs: WAIT.timeoutMs });
  const kubectl = (args: string): Promise<string> => {
    const flags = [`--kubeconfig=${file('keelson-server/kubeconfig')}`, `--cache-dir=${file('cache')}`];
    return output(master.run(client('KUBECTL'), [...flags, ...args.split(' ')]));
  };
  await master
    .start(process.execPath, [KEELSON, 'server', '--init'], { cwd: folder.path })
    .waitFor(/is ready at/, WAIT.timeoutMs);

  const [program, ...args] = (await output(keelson('token', 'create', '--node'))).trim().split(' ');
  assert.equal(program, 'kubeadm');
  await mkdir(file('config'));
  await writeFile(file('config/test.conf'), unprivileged(folder.path));
  const flags = ['--node-name=node1', `--cri-socket=unix://${file('cri.sock')}`, '--ignore-preflight-errors=all'];
  const isolated = ['--mount', '--propagation', 'private', 'sh', '-c', NODE, 'sh', folder.path];
  const joining = node.start('unshare', [...isolated, KUBELET ?? '', KUBEADM ?? '', ...args, ...flags]);
  await joining.waitFor(/This node has joined the cluster/, WAIT.timeoutMs);

  await kubectl('create job once --image=tool -- echo done');
  const logs = async (): Promise<true | undefined> => (await kubectl('logs job/once')) === 'done\n' || undefined;
  await eventually('the logs of a Job', logs, { ...WAIT, about: () => joining.errors().slice(-3_000) });

  const token = args[args.indexOf('--token') + 1] ?? '';
  const status = (...request: readonly string[]): Promise<string> => {
    const trust = ['--noproxy', '*', '--cacert', file('keelson-server/pki/ca.crt')];
    const asNode = ['-H', `Authorization: Bearer ${token}`];
    return output(node.run('curl', ['-sS', '-o', '/dev/null', '-w', '%{http_code}', ...trust, ...asNode, ...request]));
  };
  const url = `https://${master.address}:6443`;
  assert.equal(await status('-d', '{}', `${url}/keelson/v1/join`), '401');
  assert.equal(await status(`${url}/api/v1/namespaces/kube-system/secrets`), '403');
  assert.match(
    await output(keelson('token', 'list')),
    new RegExp(`^\\w{8} +master .*\\n${token.slice(0, 6)} +node .*valid`, 'm'),
  );
  await output(keelson('token', 'delete', token));
  await eventually('the token is rejected', async () => (await status(`${url}/api`)) === '401' || undefined, WAIT);
  assert.doesNotMatch(await kubectl('-n kube-public get configmap cluster-info -o yaml'), /jws-kubeconfig/);
});
