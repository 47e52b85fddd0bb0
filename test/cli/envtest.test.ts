import assert from 'node:assert/strict';
import { access, constants, mkdtemp, readdir, readlink, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readFlagsIn } from '../../cli/flags-file.ts';
import { KEELSON } from '../kit/cluster.ts';
import { run } from '../kit/process.ts';

test('envtest prints a folder of links, and replaces no other program', { timeout: 120_000 }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-envtest-'));
  t.after(() => rm(folder, { recursive: true }));
  const node = (...args: readonly string[]) => run(process.execPath, args, { timeoutMs: 60_000 });
  const envtest = (...flags: readonly string[]) => node(KEELSON, 'envtest', '--dir', folder, ...flags);
  await envtest('--emulated-version', '1.34.x');
  assert.equal((await node(join(folder, 'kube-apiserver'), '--version')).stdout, 'Kubernetes v1.34.0+keelson\n');
  await envtest('--controllers');
  assert.deepEqual(readFlagsIn(folder), ['--controllers=*,pv-protection,pvc-protection,vac-protection']);
  await envtest('--simulated-nodes=2', '--emulated-version=1.37');
  assert.deepEqual(readFlagsIn(folder), [
    '--emulated-version=1.37',
    '--controllers=*,workloads',
    '--simulated-nodes=2',
  ]);
  assert.equal((await envtest()).stdout, `${folder}\n`);
  assert.deepEqual(await readdir(folder), ['etcd', 'kube-apiserver']);
  for (const name of ['etcd', 'kube-apiserver']) {
    assert.match(await readlink(join(folder, name)), /bin\/keelson\.mjs$/);
    await access(join(folder, name), constants.X_OK);
  }
  await rm(join(folder, 'kube-apiserver'));
  await writeFile(join(folder, 'kube-apiserver'), 'real');
  assert.match((await envtest()).stderr, /kube-apiserver exists and is not a link to /);
});
