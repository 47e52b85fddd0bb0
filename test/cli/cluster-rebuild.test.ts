import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePorts } from '../../io/node/free-ports.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { type Running, start } from '../kit/process.ts';

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
before(async () => {
  folder = await temporaryFolder();
});
after(() => folder.remove());

test('rebuild names the members that the flags of the rebuilt one must name', { timeout: 180_000 }, async () => {
  const [client1, peer1, client2, peer2] = (await freePorts(4)).map((port) => `http://127.0.0.1:${port}`);
  const member = (name: string, client = '', peer = '', ...more: readonly string[]): Running =>
    start(process.execPath, [
      ...[KEELSON, 'member', '--name', name, '--data-dir', join(folder.path, name)],
      ...['--listen-client-urls', client, '--advertise-client-urls', client],
      ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
      ...more,
    ]);
  const m1 = member('m1', client1, peer1, '--initial-cluster', `m1=${peer1}`);
  const old = member('m2', client2, peer2, '--initial-cluster', `m2=${peer2}`); // of a cluster that is gone
  await Promise.all([m1, old].map((each) => each.waitFor(/ready to serve client requests/, 60_000)));
  await old.stop();
  const rebuild = start(process.execPath, [
    ...[KEELSON, 'cluster', 'rebuild', '--endpoints', client1 ?? '', '--name', 'm2'],
    ...['--peer-url', peer2 ?? '', '--data-dir', join(folder.path, 'm2')],
  ]);
  const running = [m1, rebuild];
  try {
    await rebuild.waitFor(/start m2 now.*update its --initial-cluster: \S+\n/, 60_000);
    const [, members = ''] = /update its --initial-cluster: (\S+)/.exec(rebuild.output() + rebuild.errors()) ?? [];
    assert.deepEqual(members.split(',').sort(), [`m1=${peer1}`, `m2=${peer2}`]);
    running.push(member('m2', client2, peer2, '--initial-cluster', members));
    await rebuild.waitFor(/^done: .*m2/m, 60_000);
  } finally {
    await Promise.all(running.map((each) => each.stop()));
  }
});
