import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { client, temporaryFolder } from '../kit/cluster.ts';
import { createNetwork } from '../kit/hosts.ts';
import { spawnKubeApiserver, writeKubeconfig } from '../kit/kubernetes.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import { eventually } from '../kit/wait.ts';
import { linkPrograms } from './doc-steps.ts';
import { ManualReader } from './manual-reader.ts';

const PAGE = 'replacing/kubernetes.md';
const NODE = '{"apiVersion":"v1","kind":"Node","metadata":{"name":"old","finalizers":["wrangler.cattle.io/node"]}}';

test("the manual moves a snapshot with k3s's settings to a new master", async (t) => {
  const folder = await temporaryFolder();
  const network = await createNetwork(1);
  t.after(() => network.close().then(folder.remove));
  const [host = network.outside] = network.hosts;
  const machine = new Machine(host, { folder: folder.path });
  const at = (name: string): string => join(machine.home, name);
  await mkdir(machine.home);
  const reader = new ManualReader([machine], await linkPrograms(folder.path));
  const type = (command: string): Promise<string> => reader.type(machine, command);

  const keys = [{ name: 'aescbckey', secret: randomBytes(32).toString('base64') }];
  const resources = [{ resources: ['secrets'], providers: [{ aescbc: { keys } }, { identity: {} }] }];
  const encryption = { kind: 'EncryptionConfiguration', apiVersion: 'apiserver.config.k8s.io/v1', resources };
  await writeFile(at('encryption.json'), JSON.stringify(encryption));
  await writeFile(at('tokens'), 'secret,admin,1,system:masters\n');
  writeKubeconfig(at('old.conf'), { server: 'https://127.0.0.1:6444', token: 'secret' });
  const etcd = host.start(client('ETCD'), ['--data-dir=etcd'], { cwd: machine.home });
  const flags = [
    ...['--etcd-servers=http://127.0.0.1:2379', '--secure-port=6444', '--service-cluster-ip-range=10.43.0.0/16'],
    ...[`--encryption-provider-config=${at('encryption.json')}`, `--token-auth-file=${at('tokens')}`],
    ...[`--cert-dir=${at('certs')}`, '--authorization-mode=Node,RBAC', '--anonymous-auth=false'],
  ];
  const old = spawnKubeApiserver(machine.home, flags, (...command) => host.start(...command));
  const kubectl = 'kubectl --kubeconfig old.conf';
  await eventually('the kube-apiserver', () => type(`${kubectl} get --raw /readyz`), { ...WAIT, everyMs: 2_000 });
  await type(`set -e; ${kubectl} create secret generic db --from-literal password=hello
    ${kubectl} create service clusterip web --tcp 80 --clusterip 10.43.7.7; echo '${NODE}' | ${kubectl} create -f -
    etcdctl put /bootstrap/0123456789ab sealed; etcdctl snapshot save k3s.db`);
  await Promise.all([old.stop('SIGKILL'), etcd.stop('SIGKILL')]);

  await reader.follow(`${PAGE}#Move the data`);
  await reader.follow(`${PAGE}#Move the nodes`);
  assert.equal(await type('kubectl get secret db -o jsonpath={.data.password} | base64 -d'), 'hello');
  assert.equal(await type('kubectl get services -o jsonpath={..clusterIP}'), '10.43.0.1 10.43.7.7');
  assert.equal(await type('kubectl get nodes -o name'), '');
  assert.match(await type('keelson token create --node'), /kubeadm join/);
});
