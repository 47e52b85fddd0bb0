import assert from 'node:assert/strict';
import { copyFile, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { client } from '../kit/cluster.ts';
import { createInstallation } from '../kit/installation.ts';
import { joinArgs, type Machine, WAIT } from '../kit/masters.ts';
import { output } from '../kit/process.ts';
import { IS_RELEASE_RUN } from '../kit/variants.ts';
import { eventually } from '../kit/wait.ts';
import { linkPrograms } from './doc-steps.ts';
import { ONE_PROCESS, WITHOUT_WORKLOADS } from './lean-masters.ts';
import { ManualReader } from './manual-reader.ts';

/** Each attempt starts a command. */
const SLOWLY = { ...WAIT, everyMs: 2000 };

function runEtcdctl({ host, dataDir }: Machine, ...args: readonly string[]): Promise<string> {
  const pki = join(dataDir, 'pki');
  const tls = [`--cacert=${pki}/store-ca.crt`, `--cert=${pki}/store-client.crt`, `--key=${pki}/store-client.key`];
  return output(host.run(client('ETCDCTL'), [`--endpoints=https://${host.address}:2379`, ...tls, ...args]));
}

const readStored = (machine: Machine): Promise<string> =>
  runEtcdctl(machine, 'get', '--print-value-only', '/registry/secrets/default/db');

const readSecret = async (machine: Machine): Promise<string> =>
  atob(await output(machine.kubectl('get secret db -o jsonpath={.data.a}')));

/** Reports whether the plugin AlwaysPullImages is on. */
const pullsAlways = async (machine: Machine): Promise<boolean> =>
  (await output(machine.kubectl('run p --image=a:1 --dry-run=server -o jsonpath={..imagePullPolicy}'))) === 'Always';

test('masters share their settings, change them together, and are restored with them', async (t) => {
  const installation = await createInstallation(4);
  t.after(installation.close);
  const { at, folder, machines } = installation;
  const [first, second, third, empty] = machines as [Machine, Machine, Machine, Machine];
  // Every change restarts each master's API server, so the third master leaves early, except before a release.
  const masters = IS_RELEASE_RUN ? [first, second, third] : [first, second];
  const last = masters.at(-1) ?? first;
  const restart = async (machine: Machine, ...flags: readonly string[]): Promise<void> => {
    await machine.server?.stop();
    await machine.start(['server', ...flags]);
  };
  const untilEqual = (): Promise<unknown> =>
    eventually('equal settings', async () => (await first.keelson('config', 'diff')).code === 0, SLOWLY);
  const whoIs = (machine: Machine): Promise<string> =>
    output(
      machine.kubectl(`--server=${machine.url} --insecure-skip-tls-verify --token=open-sesame auth whoami`, {
        kubeconfig: '/dev/null',
      }),
    );
  const backup = [`backup-url=file://${at('archive')}`, `backup-key-file=${at('key')}`];

  await t.test("a joining master receives the founder's settings and files", async () => {
    await writeFile(at('tokens.csv'), '\ufeffopen-sesame,ali,1\r\n');
    const own = ['--secrets-encryption=false', `--token-auth-file=${at('tokens.csv')}`];
    const founded = await first.start(['server', '--init', WITHOUT_WORKLOADS, ...own]);
    await rm(at('tokens.csv'));
    await Promise.all([second, third].map((machine) => machine.start(joinArgs(founded))));
    assert.match(await whoIs(third), /ali/);
    assert.match(
      await output(third.keelson('config', 'get')),
      /token-auth-file +file \w+ +cluster\n +on \S+ +file \w+ +flag/,
    );
    assert.doesNotMatch(await runEtcdctl(first, 'get', '--prefix', '/keelson/'), /open-sesame/);
  });

  await t.test('a harmful flag stops the start, and no change begins while a master is down', async () => {
    await third.server?.stop();
    const { code, stderr } = await third.keelson('server', '--service-account-issuer=https://other.test');
    assert.equal(code, 2);
    assert.match(stderr, /--service-account-issuer differs .* keelson config set/);
    assert.match((await first.keelson('config', 'set', 'audit-log-maxage=7')).stderr, /does not respond/);
    const diff = await first.keelson('config', 'diff');
    assert.deepEqual([diff.code, diff.stdout], [1, 'No difference was found, but the comparison is incomplete.\n']);
    if (last !== third) await output(first.keelson('cluster', 'remove', third.name));
  });

  await t.test('a flag is added and removed by restarting the masters in turn', async () => {
    const flag = '--enable-admission-plugins=AlwaysPullImages';
    await restart(last, flag);
    const differs = async (): Promise<boolean> =>
      /AlwaysPullImages +flag/.test((await first.keelson('config', 'diff')).stdout);
    await eventually('the difference', differs, SLOWLY);
    for (const machine of masters.slice(0, -1)) await restart(machine, flag, ONE_PROCESS);
    await untilEqual();
    for (const machine of masters) await restart(machine);
    await untilEqual();
    for (const machine of masters) assert.equal(await pullsAlways(machine), false);
    assert.match(await whoIs(first), /ali/, 'a flag that only the founder had stays');
  });

  await t.test('a change that a master cannot start with is reverted', async () => {
    await writeFile(at('policy.yaml'), 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: None}]\n');
    for (const change of [
      [`audit-policy-file=${at('policy.yaml')}`, `audit-log-path=${folder}`],
      [`backup-url=file://${at('key')}/below`],
    ]) {
      const { code, stderr } = await first.keelson('config', 'set', ...change);
      assert.equal(code, 1, stderr);
      assert.match(stderr, /was reverted: .*(audit-log-path|archive)/);
      for (const machine of masters) await output(machine.kubectl('get --raw /readyz'));
    }
    assert.doesNotMatch(await output(first.keelson('config', 'get')), /audit|backup/);
  });

  await t.test("the manual's change is applied", async () => {
    const reader = new ManualReader(masters, await linkPrograms(folder));
    await reader.follow("operating/configuration.md#The cluster's settings");
  });

  await t.test('one change starts the backup and encrypts the existing Secrets, whose key then rotates', async () => {
    await output(first.kubectl('create secret generic db --from-literal=a=hidden'));
    await output(second.keelson('config', 'set', 'secrets-encryption=true', ...backup));
    assert.match(await readStored(first), /^k8s:enc:aesgcm:v1:key1:/);
    await installation.assertInEffect(masters);
    await output(last.keelson('secrets', 'rotate'));
    assert.match(await readStored(first), /^k8s:enc:aesgcm:v1:key2:/);
    for (const machine of masters)
      assert.deepEqual([await readSecret(machine), await pullsAlways(machine)], ['hidden', true]);
    const { settings } = JSON.parse(await readFile(join(first.dataDir, 'pki', 'cluster.json'), 'utf8'));
    for (const { server } of masters) assert.ok(!server?.errors().includes(settings.keys.all[1].secret));
  });

  await t.test('a snapshot needs the keys that are saved beside it', async () => {
    assert.match(
      await output(first.keelson('snapshot', 'save', at('snapshot.db'), `--data-dir=${first.dataDir}`)),
      /--pki \S+snapshot\.db\.pki$/m,
    );
    await Promise.all(masters.map(({ server }) => server?.stop()));
    await output(empty.keelson('snapshot', 'restore', at('snapshot.db'), '--data-dir=keelson-server/store'));
    assert.match((await empty.keelson('server', '--init', '--secrets-encryption')).stderr, /Copy pki\/cluster\.json/);
    await copyFile(at('snapshot.db.pki/cluster.json'), join(empty.dataDir, 'pki', 'cluster.json'));
    await empty.start(['server', '--init', ONE_PROCESS]);
    assert.equal(await readSecret(empty), 'hidden');
    assert.doesNotMatch(await output(empty.keelson('config', 'get')), /backup/);
    await empty.server?.stop();
    await rm(empty.dataDir, { recursive: true });
  });

  await t.test('an archive needs only its own key', async () => {
    await empty.start(['server', '--restore=latest', ...backup.map((each) => `--${each}`)]);
    assert.deepEqual([await readSecret(empty), await pullsAlways(empty)], ['hidden', true]);
    assert.match(await whoIs(empty), /ali/);
    await installation.assertInEffect([empty]);
  });
});
