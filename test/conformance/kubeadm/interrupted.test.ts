// Interrupts, abandons and repeats the adoption of a single master whose etcd is external.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { temporaryFolder } from '../../kit/cluster.ts';
import { createNetwork } from '../../kit/hosts.ts';
import { joinArgs, WAIT } from '../../kit/masters.ts';
import { output } from '../../kit/process.ts';
import { ADOPT, assertRejected, startKeelson, Writer } from './adoption-kit.ts';
import { startKubeadmCluster, untilReady } from './cluster.ts';

const folder = await temporaryFolder();
const network = await createNetwork(1);
after(async () => {
  await network.close();
  await folder.remove();
});
const [master] = await startKubeadmCluster(network, { folder: folder.path, isEtcdExternal: true });
const writer = await Writer.start(master);
const shell = (command: string): Promise<string> => output(master.shell(command));

test('an adoption resumes after a crash, and can be abandoned', async (t) => {
  const crashing = master.start(`keelson ${ADOPT}`);
  await crashing.waitFor(/serving the etcd API/, WAIT.timeoutMs);
  await crashing.stop('SIGKILL');
  writer.takeLongestPauseMs();
  const server = await startKeelson(master, ADOPT);
  assert.match(await shell('kubectl get endpointslice kubernetes'), /192\.0\.2\.1/);
  await writer.assertStored();
  t.diagnostic(`longest pause of writes while the only API server is replaced: ${writer.takeLongestPauseMs()} ms`);
  await shell('keelson adopt --abandon');
  assert.equal(await server.exited, 3);
  await untilReady(master);
  await writer.assertStored();
  const tls = '--cacert etcd/ca.crt --cert apiserver-etcd-client.crt --key apiserver-etcd-client.key';
  assert.equal(await shell(`cd /etc/kubernetes/pki; etcdctl ${tls} get --prefix --keys-only /keelson/`), '');
});

test('a master joins after the switch, and an export stops it until it is undone', async () => {
  await shell('rm -r keelson-server');
  await startKeelson(master, ADOPT);
  const ports =
    '--secure-port 7443 --listen-client-urls https://192.0.2.1:2579 --listen-peer-urls https://192.0.2.1:2580';
  const join = `${joinArgs(await shell('keelson token create')).join(' ')} --data-dir joined ${ports}`;
  await assertRejected(master, join, /--join is possible only after keelson adopt --finish/);
  await shell('keelson adopt --finish');
  await startKeelson(master, join);
  await shell('keelson adopt --export back.db');
  assert.match((await master.shell('kubectl --server https://192.0.2.1:7443 get --raw /livez')).stderr, /refused/);
  await assertRejected(master, 'adopt --revert back.db', /etcd does not have the data/);
  await shell('keelson adopt --finish');
  await assertRejected(master, 'adopt --revert back.db', /run keelson adopt --export/);
  await writer.assertStored();
});
