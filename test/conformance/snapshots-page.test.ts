import assert from 'node:assert/strict';
import { mkdir, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { client, temporaryFolder } from '../kit/cluster.ts';
import { createNetwork } from '../kit/hosts.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import { linkPrograms } from './doc-steps.ts';
import { ManualReader } from './manual-reader.ts';

const PAGE = 'backup/snapshots.md';
const READY = /ready to serve client requests/;

test('the manual restores a local cluster, and moves its data to etcd and back', async (t) => {
  const folder = await temporaryFolder();
  const network = await createNetwork(0);
  const machine = new Machine(network.outside, { folder: folder.path, clients: network.outside });
  await mkdir(machine.home);
  t.after(() => machine.keelson('down').then(network.close).then(folder.remove));
  const programs = await linkPrograms(folder.path);
  await symlink(join(dirname(client('ETCD')), 'etcdutl'), join(programs, 'etcdutl'));
  const reader = new ManualReader([machine], programs);
  const type = (command: string): Promise<string> => reader.type(machine, command);
  const replace = { '/var/lib/': '' };

  await type('keelson up --detach; etcdctl put key saved; keelson snapshot save backup.db; etcdctl put key later');
  assert.match(await reader.follow(`${PAGE}#Check and inspect`), /^kind: Namespace$/m);
  await reader.follow(`${PAGE}#The cluster of \`keelson up\``);

  await reader.follow(`${PAGE}#From Keelson to etcd`, { replace: { '/var/lib/etcd-new': 'etcd' } });
  await type('keelson down');
  const etcd = machine.host.start(client('ETCD'), ['--data-dir=etcd'], { cwd: machine.home });
  await etcd.waitFor(READY, WAIT.timeoutMs);
  await type('etcdctl put key2 etcd');
  await etcd.stop();

  const place = `${PAGE}#From etcd to Keelson`;
  await reader.follow(place, { only: /^(?!keelson member)/, replace });
  await reader.launch(place, { only: /^keelson member/, replace }).waitFor(READY, WAIT.timeoutMs);
  assert.equal(await type('etcdctl get --prefix key'), 'key\nsaved\nkey2\netcd\n');
});
