import assert from 'node:assert/strict';
import { access, constants, mkdtemp, readlink, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { KEELSON } from '../kit/cluster.ts';
import { run } from '../kit/process.ts';

test('envtest prints a folder of links, and replaces no other program', { timeout: 120_000 }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-envtest-'));
  t.after(() => rm(folder, { recursive: true }));
  const envtest = () => run(process.execPath, [KEELSON, 'envtest', '--dir', folder], { timeoutMs: 60_000 });
  assert.equal((await envtest()).stdout, `${folder}\n`);
  for (const name of ['etcd', 'kube-apiserver']) {
    assert.match(await readlink(join(folder, name)), /bin\/keelson\.mjs$/);
    await access(join(folder, name), constants.X_OK);
  }
  await rm(join(folder, 'kube-apiserver'));
  await writeFile(join(folder, 'kube-apiserver'), 'real');
  assert.match((await envtest()).stderr, /kube-apiserver exists and is not a link to /);
});
