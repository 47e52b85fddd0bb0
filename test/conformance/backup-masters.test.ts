import assert from 'node:assert/strict';
import { copyFile, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createInstallation } from '../kit/installation.ts';
import { joinArgs, type Machine } from '../kit/masters.ts';
import { S3_SECRET, startMinio } from '../kit/minio.ts';
import { output } from '../kit/process.ts';
import { linkPrograms } from './doc-steps.ts';
import { ManualReader } from './manual-reader.ts';
import { type Status, untilArchived, untilStatus } from './master-status.ts';
import { Load } from './masters-kit.ts';

/** Its provisioner would destroy it. */
const RELEASED_VOLUME = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'released' },
  spec: {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    persistentVolumeReclaimPolicy: 'Delete',
    claimRef: { namespace: 'default', name: 'data', uid: 'gone' },
    csi: { driver: 'disks.example.com', volumeHandle: 'a' },
  },
};
const NO_ENCRYPTION = {
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  resources: [{ resources: ['secrets'], providers: [{ identity: {} }] }],
};

test('three masters are destroyed under load, and one command restores the control plane from S3', async (t) => {
  const installation = await createInstallation(4);
  t.after(installation.close);
  const { at, folder, machines } = installation;
  const { outside } = installation.network;
  const minio = await startMinio(folder, { address: outside.address, port: 9000, spawn: outside.start });
  Object.assign(process.env, minio.env);
  const [first, second, third, empty] = machines as [Machine, Machine, Machine, Machine];
  const reader = new ManualReader(machines, await linkPrograms(folder));
  const old = [first, second, third];
  const logs: string[] = [];
  const kill = async ({ server }: Machine): Promise<void> => {
    await server?.stop('SIGKILL');
    logs.push(`${server?.output()}${server?.errors()}`);
  };

  const founded = await first.start([
    'server',
    '--init',
    '--secrets-encryption',
    '--service-cluster-ip-range=10.200.0.0/24',
  ]);
  await Promise.all([second, third].map((machine) => machine.start(joinArgs(founded))));
  await reader.follow('backup/continuous.md#Turn it on');
  await installation.assertInEffect(old);
  await copyFile(join(first.home, 'backup.key'), join(empty.home, 'backup.key'));
  await copyFile(join(first.dataDir, 'kubeconfig'), at('old.kubeconfig'));
  await copyFile(join(first.dataDir, 'pki', 'ca.crt'), at('old-ca.crt'));
  await output(first.kubectl('create serviceaccount robot'));
  const token = (await output(first.kubectl('create token robot'))).trim();
  await writeFile(at('volume.json'), JSON.stringify(RELEASED_VOLUME));
  await output(first.kubectl(`create -f ${at('volume.json')}`));
  const load = new Load(outside, old);
  await load.startWith(first);

  // The archive continues across a change of leader.
  await untilArchived(first);
  const status = await untilStatus(first, 'a leader', ({ leader }) => leader !== null);
  const leader = old.find(({ name }) => name === status.leader) ?? assert.fail(`${status.leader} is no master`);
  const earlier = new Date().toISOString();
  await kill(leader);
  await leader.start();
  const safe = load.acknowledged();
  assert.equal(await untilArchived(first), 1);
  await load.continues();
  const destroyedMs = Date.now();
  await Promise.all(old.map(kill));
  await load.stop();
  for (const { dataDir } of old) await rm(dataDir, { recursive: true });

  // A point that was rejected must not start in place of the next one.
  await writeFile(at('plain.json'), JSON.stringify(NO_ENCRYPTION));
  const flags = `--backup-url s3://backups/prod --backup-key-file backup.key --encryption-provider-config ${at('plain.json')}`;
  assert.match(await reader.type(empty, `! keelson server --restore ${earlier} ${flags}`), /^Restored revision/m);

  await reader.configure(empty, { init: true });
  const steps = { on: empty };
  const restored = await reader.follow('reference/without-setup.md#Restore the archive', steps);
  assert.match(restored, /PersistentVolume released \(its claim.*Controllers: +paused/s);
  assert.match(await output(empty.kubectl('get pv released')), /Retain/);
  assert.equal((await stat(join(empty.dataDir, 'pki', 'ca.key'))).mode & 0o777, 0o600);
  const stored = new Set((await output(empty.kubectl('get configmaps -o name'))).split('\n'));
  const lost = load.acknowledged().filter((name) => !stored.has(`configmap/${name}`));
  const lostMs = destroyedMs - Date.parse(/^Restored revision \d+ \((\S+)\)/m.exec(restored)?.[1] ?? '');
  t.diagnostic(
    `lost ${lost.length} of ${load.acknowledged().length} acknowledged writes, within the last ${lostMs} ms`,
  );
  assert.ok(Number.isInteger(lostMs), restored);
  assert.deepEqual(
    safe.filter((name) => lost.includes(name)),
    [],
    'a write that the status reported as archived is lost',
  );
  for (const writer of old.keys()) {
    const isOwn = (name: string): boolean => name.startsWith(`load-0-${writer}-`);
    const [all, gone] = [load.acknowledged().filter(isOwn), lost.filter(isOwn)];
    assert.deepEqual(gone, all.slice(all.length - gone.length), 'only the last writes may be lost');
  }

  const joining = joinArgs(await output(empty.keelson('token', 'create')));
  await first.start(joining);
  const hasVoters = ({ members }: Status): boolean =>
    String(members.map(({ role }) => role).sort()) === 'follower,leader';
  await untilStatus(empty, 'two voters', hasVoters);
  await installation.assertInEffect([empty, first]);
  assert.deepEqual(await readFile(join(first.dataDir, 'pki', 'ca.crt')), await readFile(at('old-ca.crt')));
  const create = 'create service clusterip web --tcp=80 -o jsonpath={.spec.clusterIP}';
  assert.match(await output(first.kubectl(create, { kubeconfig: at('old.kubeconfig') })), /^10\.200\.0\./);
  const asRobot = `--certificate-authority=${at('old-ca.crt')} --token=${token} --server=${empty.url} auth whoami`;
  assert.match(await output(empty.kubectl(asRobot, { kubeconfig: '/dev/null' })), /serviceaccount:default:robot/);

  assert.equal(await untilArchived(empty), 2);
  await Promise.all([empty, first].map(kill));
  const printed = await reader.follow('backup/continuous.md#Restore', { replace: { '10m ago': earlier } });
  assert.match(printed, /Timeline 2 \(.*, from timeline 1\)/);
  assert.match(printed, /of timeline 2 into .*restored.* of timeline 1 into .*before\.db/s);
  await output(first.keelson('snapshot', 'inspect', 'before.db', 'serviceaccount/robot', '-n', 'default'));
  assert.match(await reader.follow('backup/continuous.md#Verify'), /in timeline 2\.\nThe archive is sound/);
  await reader.follow('backup/continuous.md#Prune');
  assert.deepEqual(reader.skipped('backup/continuous.md'), []);
  assert.ok(!logs.join().includes(S3_SECRET));
});
