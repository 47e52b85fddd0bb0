import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Machine, WAIT } from '../../kit/masters.ts';
import { output } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { linkPrograms } from '../doc-steps.ts';
import { ManualReader } from '../manual-reader.ts';
import type { Cluster, Observer } from './observer.ts';

const PAGE = 'security/users.md';

/** Checks that the manual's revocations hold after a restart, a restore to an earlier time, and a join. */
export function observeRevokingPage(cluster: Cluster): Observer {
  const { at, machines } = cluster;
  const [first, , third] = machines;
  const [watching, unused, other, renewed] = [at('watching'), at('unused'), at('other'), at('renewed')];
  const leaked = [join(first.home, 'alice.kubeconfig'), watching, unused, join(first.home, 'leaked.kubeconfig')];
  const issue = async (file: string, user: string): Promise<void> =>
    writeFile(file, await output(first.keelson('kubeconfig', `--user=${user}`, '--group=system:masters')));
  const assertEnforced = async (machine: Machine): Promise<void> => {
    const verdicts = await Promise.all([...leaked, renewed, other].map((file) => accepts(machine, file)));
    assert.deepEqual(verdicts, [false, false, false, false, true, true]);
  };
  return {
    name: PAGE,
    async beforePoint() {
      for (const file of [watching, unused]) await issue(file, 'alice');
      await issue(other, 'bob');
    },
    async afterPoint() {
      await followPage(cluster, { watching, renew: () => issue(renewed, 'alice') });
      await third.server?.stop('SIGKILL');
      await third.start();
      await assertEnforced(third);
    },
    async afterRecovery() {
      await assertEnforced(first);
      assert.match(await output(first.keelson('certs', 'list', '--clients')), /alice .* revoked\n/);
      // This one has joined since the restore.
      await assertEnforced(third);
    },
  };
}

/** `watching` is a kubeconfig of alice, and `renew` issues another one. */
async function followPage(
  { folder, machines }: Cluster,
  { watching, renew }: { readonly watching: string; readonly renew: () => Promise<void> },
): Promise<void> {
  const [first, second] = machines;
  const reader = new ManualReader(machines, await linkPrograms(folder));
  await reader.follow(`${PAGE}#One certificate`);
  const revoked = join(first.home, 'alice.kubeconfig');
  assert.deepEqual([await accepts(second, revoked), await accepts(second, watching)], [false, true]);
  const watch = second.startKubectl(
    `--kubeconfig=${watching} --server=${second.url} get --raw /api/v1/namespaces?watch=1`,
  );
  await watch.waitFor(/kube-system/, WAIT.timeoutMs);
  await reader.follow(`${PAGE}#All certificates of a user`);
  await eventually('the watch ends', () => watch.child.exitCode ?? undefined, WAIT);
  await renew();
  for (const refused of [['--user=kubernetes-admin'], [join(first.dataDir, 'kubeconfig')]])
    assert.match((await first.keelson('certs', 'revoke', ...refused)).stderr, /lock out.*Nothing was revoked/);
  assert.match((await first.keelson('certs', 'revoke', '--user=bob', '--user=Bob')).stderr, /no certificate of "Bob"/);
  await reader.follow(`${PAGE}#A master's own kubeconfig`);
  assert.deepEqual(reader.skipped(PAGE), []);
  assert.match(await output(second.keelson('certs', 'list', '--clients')), /alice .* revoked\n[\s\S]*bob .* valid\n/);
}

async function accepts(machine: Machine, kubeconfig: string): Promise<boolean> {
  const { code, stderr } = await machine.kubectl(`--server=${machine.url} get --raw /api`, { kubeconfig });
  if (code !== 0) assert.match(stderr, /must be logged in/);
  return code === 0;
}
