import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { Cluster, client, Kubectl, temporaryFolder } from '../kit/cluster.ts';
import { variants } from '../kit/variants.ts';
import { eventually } from '../kit/wait.ts';
import { type Acknowledged, contentOf, Writers } from '../kit/writers.ts';

/** The leader is killed with SIGKILL under load; nothing acknowledged is lost, watches continue, and writes resume. */

let folder: { readonly path: string; remove(): Promise<void> };
let cluster: Cluster;

before(async () => {
  folder = await temporaryFolder();
  cluster = await Cluster.start(join(folder.path, 'data'));
});
after(async () => {
  await cluster?.stop();
  await folder?.remove();
});

async function assertAllThere(acknowledged: readonly Acknowledged[], prefix: string): Promise<void> {
  await cluster.refresh();
  for (const url of cluster.clientUrls) {
    await eventually(
      `every acknowledged write on ${url}`,
      async () => {
        const content = await contentOf(url, prefix);
        const missing = acknowledged.filter((a) => content.get(a.key) !== a.value);
        return missing.length === 0
          ? true
          : Promise.reject(new Error(`${missing.length} of ${acknowledged.length} missing, first ${missing[0]?.key}`));
      },
      { timeoutMs: 60_000, everyMs: 500 },
    );
  }
  await eventually(
    'equal hashes on all three members',
    async () => {
      const result = await cluster.etcdctl(['endpoint', 'hashkv', '-w', 'json']);
      const hashes = (JSON.parse(result.stdout) as { HashKV: { hash: number } }[]).map((h) => h.HashKV.hash);
      return hashes.length === 3 && new Set(hashes).size === 1;
    },
    { timeoutMs: 60_000, everyMs: 300 },
  );
}

test('SIGKILL of the leader under etcd writers and a kubectl watch', async (t) => {
  const kubectl = new Kubectl(client('KUBECTL'), cluster.endpoints.kubeconfig, join(folder.path, 'cache'));
  await kubectl.ok(['create', 'configmap', 'tick', '--from-literal=n=0']);
  const watch = kubectl.watch(['get', 'cm', 'tick', '-w', '-o', 'jsonpath={.data.n}{"\\n"}']);
  const writers = new Writers(cluster.clientUrls, { writers: 8, prefix: 'kill/', pauseMs: 100 });
  try {
    await watch.waitFor(/^0\n/, 60_000);
    const patched: number[] = [];
    const patch = async (from: number, to: number): Promise<void> => {
      for (let n = from; n <= to; n++) {
        const result = await kubectl.try(['patch', 'cm', 'tick', '-p', `{"data":{"n":"${n}"}}`]);
        if (result.code === 0) patched.push(n);
      }
    };
    await patch(1, 4);
    const { pid } = await cluster.leader();
    const patches = patch(5, 12);
    const killedAt = Date.now();
    process.kill(pid, 'SIGKILL');
    await patches;
    const written = writers.acknowledged.length;
    await eventually('writes resume', () => writers.acknowledged.length > written + 100, {
      timeoutMs: 60_000,
    });
    await patch(13, 14);
    const gapMs = writers.longestGapMs(killedAt);
    const acknowledged = await writers.stop();
    t.diagnostic(
      `${acknowledged.length} acknowledged, ${writers.failures} of unknown outcome, longest gap after the kill ${gapMs} ms`,
    );
    assert.ok(acknowledged.length > 100, 'the writers wrote');
    await assertAllThere(acknowledged, 'kill/');
    const last = String(patched.at(-1));
    await watch.waitFor(new RegExp(`\n${last}\n$`), 60_000);
    const seen = watch.output().trim().split('\n').map(Number);
    assert.deepEqual(
      seen,
      [...new Set(seen)].sort((a, b) => a - b),
      'the watch shows every state once and in order',
    );
    for (const n of patched) assert.ok(seen.includes(n), `the watch missed ${n}`);
  } finally {
    await watch.stop('SIGKILL');
    await writers.stop();
  }
});

test('SIGKILL of all three at once: nothing acknowledged is missing after the restart', async (t) => {
  for (const round of variants([0, 1])) {
    const prefix = `all/${round}/`;
    const writers = new Writers(cluster.clientUrls, { writers: 8, prefix });
    t.after(() => writers.stop());
    await delay(1_500);
    await eventually('the writers write', () => writers.acknowledged.length > 100, { timeoutMs: 60_000 });
    const restarted = cluster.killAllAndRestart();
    const acknowledged = await writers.stop();
    await restarted;
    t.diagnostic(`round ${round}: ${acknowledged.length} acknowledged`);
    assert.ok(acknowledged.length > 100);
    await assertAllThere(acknowledged, prefix);
  }
});
