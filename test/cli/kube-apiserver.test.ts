import assert from 'node:assert/strict';
import { chmod, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { run } from '../kit/process.ts';

suite('programs called etcd and kube-apiserver', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  const program = (name: string): string => join(folder.path, name);
  before(async () => {
    folder = await temporaryFolder();
    await chmod(KEELSON, 0o755);
    for (const name of ['etcd', 'kube-apiserver']) await symlink(KEELSON, program(name));
  });
  after(() => folder.remove());

  test('print the output that scripts parse', { timeout: 180_000 }, async () => {
    assert.match((await run(program('kube-apiserver'), ['--version'])).stdout, /^Kubernetes v1\.\d+\.\d+\S*\n$/);
    const { code, stdout } = await run(program('kube-apiserver'), ['--help']);
    assert.equal(code, 0);
    assert.match(stdout, /--etcd-servers/);
  });
});
