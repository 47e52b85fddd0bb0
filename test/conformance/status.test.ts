import assert from 'node:assert/strict';
import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { VERSION } from '../../base/version.ts';
import type { ClusterUsage } from '../../kube-client/usage/merge.ts';
import type { Observation } from '../../server/master/status/observation.ts';
import { KEELSON } from '../kit/cluster.ts';
import { createInstallation } from '../kit/installation.ts';
import { type Machine, WAIT } from '../kit/masters.ts';
import { output } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';
import { assertDocumented } from '../reference/documented.ts';
import { linkPrograms } from './doc-steps.ts';
import { ManualReader } from './manual-reader.ts';
import { type Status, untilStatus } from './master-status.ts';

const RULES = join(import.meta.dirname, '../../../docs/operating/prometheus-rules.yml');
const NIGHTLY = join(RULES, '../keelson-backup.sh');
const RECOVERY = 'backup/recovery.md';

/** Waits until the kinds of the problems match, and checks the exit code. */
async function waitForProblems(machine: Machine, kinds: RegExp, env = {}): Promise<Observation> {
  const { host, home } = machine;
  const matches = ({ problems }: Status): boolean => kinds.test(problems.map(({ kind }) => kind).join(' '));
  await untilStatus(machine, `the problems ${kinds}`, matches);
  let printed = '';
  const probe = async (): Promise<Observation | undefined> => {
    const args = [KEELSON, 'status', '--check', '-o', 'json', '--timeout=1500ms'];
    const { code, stdout, stderr } = await host.run(process.execPath, args, { cwd: home, env, ...WAIT });
    printed = stdout + stderr;
    const status: Status = JSON.parse(stdout);
    assert.equal(code, Math.min(1, status.problems.length));
    return matches(status) ? status : undefined;
  };
  return eventually(`the problems ${kinds}`, probe, { ...WAIT, about: () => printed });
}

/** Returns the servers that `keelson top` includes, and then those that it names as missing. */
async function serversOfTop({ host, home }: Machine, ...args: readonly string[]): Promise<readonly string[]> {
  const options = { cwd: home, env: { HOME: home, KUBECONFIG: '' }, ...WAIT };
  const printed = await output(host.run(process.execPath, [KEELSON, 'top', '-o', 'json', ...args], options));
  const { servers, missing } = JSON.parse(printed) as ClusterUsage;
  return [...servers.map(({ name }) => name), ...missing.map(({ name, state }) => `${name} ${state}`)];
}

test('masters are inspected and repaired with the commands of the manual', async (t) => {
  const installation = await createInstallation(4);
  t.after(installation.close);
  const { at, folder, machines } = installation;
  const [m1, m2, m3, empty] = machines as [Machine, Machine, Machine, Machine];
  const metricsUrl = 'http://127.0.0.1:2381';
  const [archive, key] = [at('archive'), at('key')];
  m3.url = m3.url.replace('6443', '7443');
  const urls = [m1.url, m2.url, m3.url];
  const reader = new ManualReader(machines, await linkPrograms(folder));
  const token = at('token');
  await writeFile(token, await output(m1.keelson('token', 'generate')));
  const shared = { join: urls, 'token-file': token, 'secrets-encryption': true, 'listen-metrics-urls': metricsUrl };
  for (const machine of machines)
    await reader.configure(machine, { ...shared, ...(machine === m3 && { 'secure-port': 7443 }) });
  await reader.configure(m1, { ...shared, 'backup-url': `file://${archive}`, 'backup-key-file': key });
  for (const machine of [m1, m2, m3]) reader.startUnit(machine);
  await Promise.all([m1, m2, m3].map((machine) => machine.untilReady()));
  await installation.assertInEffect([m1, m2, m3]);
  const topOfLaptop = async (): Promise<readonly string[]> => {
    await cp(join(m1.dataDir, 'kubeconfig'), join(empty.home, 'copy'));
    return serversOfTop(empty, '--kubeconfig=copy');
  };

  await t.test('a healthy cluster', async () => {
    const { apiServers, members, controllers, notChecked } = await waitForProblems(m2, /^$/);
    assert.deepEqual([apiServers.map(({ url }) => url), notChecked], [urls, []]);
    assert.ok(members.every(({ keelsonVersion, certificate }) => keelsonVersion === VERSION && certificate));
    assert.match(controllers?.leader ?? '', /^m\d$/);
    assert.deepEqual(await topOfLaptop(), ['m1', 'm2', 'm3']);
    const metrics = await output(m1.host.run('curl', ['-s', '--noproxy', '*', `${metricsUrl}/metrics`]));
    assertDocumented(metrics);
    for (const [name] of (await readFile(RULES, 'utf8')).matchAll(/keelson_(?:master|backup)_\w+/g))
      assert.ok(metrics.includes(`\n${name}`), name);
    await output(m1.kubectl('create secret generic kept --from-literal=a=b'));
    const env = { HOME: m1.home, KUBECONFIG: '' };
    await output(m1.host.run(process.execPath, [KEELSON, 'history', 'secret/kept'], { cwd: m1.home, env, ...WAIT }));
    assert.match(await reader.type(m3, `BACKUP_DIR=nightly sh '${NIGHTLY}'`), /^Snapshot saved at nightly/);
  });

  await t.test('backup now archives a base, which a master proves', async () => {
    const { revision } = JSON.parse(await output(m3.keelson('backup', 'now', '-o', 'json'))) as { revision: number };
    assert.ok((await readdir(join(archive, '00000001', 'base'))).some((name) => name.endsWith(`-${revision}`)));
    const isProved = ({ backup }: Status): boolean =>
      backup?.proof?.last?.ok === true && backup.proof.last.revision >= revision;
    await untilStatus(m2, 'a proof of the base', isProved);
    const proof = (await waitForProblems(m2, /^$/)).backup?.proof?.last;
    assert.ok(proof?.ok && proof.objects > 100);
    assert.match(await output(m1.keelson('status')), /^Proof: m\d restored revision \d+ with \d+ objects/m);
    for (const { dataDir } of [m1, m2, m3]) assert.ok(!(await readdir(dataDir)).includes('proof'));
  });

  await t.test('a master with a damaged log sees the others, and is rebuilt', async () => {
    assert.match((await m1.keelson('cluster', 'rebuild')).stderr, /uses this directory; stop it first/);
    await m1.server?.stop('SIGKILL');
    const wal = join(m1.dataDir, 'store', 'wal');
    for (const name of (await readdir(wal)).filter((each) => each.endsWith('.wal')))
      await writeFile(join(wal, name), (await readFile(join(wal, name))).fill(0xff, 2_000, 2_100));
    const { code, stderr } = await m1.keelson(...m1.args);
    assert.equal(code, 5, stderr);
    await waitForProblems(m1, /^member-down apiserver-down$/, { ETCDCTL_ENDPOINTS: 'https://127.0.0.1:2379' });
    assert.deepEqual(await serversOfTop(m1), ['m2', 'm3', 'm1 unreachable']);
    assert.ok(stderr.includes(`keelson cluster rebuild --data-dir ${m1.dataDir}`), stderr);
    await reader.follow(`${RECOVERY}#A disk is damaged`);
    assert.equal((await waitForProblems(m1, /^$/)).members.length, 3);
  });

  await t.test('without a quorum, dead API servers stay in the list', async () => {
    await Promise.all([m2, m3].map(({ server }) => server?.stop('SIGKILL')));
    const { apiServers, notChecked } = await waitForProblems(m1, /^no-quorum member-down member-down .*apiserver-down/);
    assert.deepEqual(
      apiServers.map(({ url }) => url),
      urls,
    );
    assert.ok(notChecked.some(({ subject }) => subject === 'controllers'));
    assert.deepEqual(await topOfLaptop(), ['m1', 'm2 unreachable', 'm3 unreachable']);
  });

  await t.test('without a quorum, undelete says why it waits', async (t) => {
    const undelete = m1.host.start(process.execPath, [KEELSON, 'undelete', '--list', `--data-dir=${m1.dataDir}`]);
    t.after(() => undelete.stop('SIGKILL'));
    await eventually('a notice', () => /^Waiting, because no API server is ready/.test(undelete.errors()), WAIT);
  });
});
