import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createHome, isolatedEnvironment } from '../../fault-search/isolation.ts';
import { removeTree } from '../../io/node/remove-tree.ts';
import { temporaryFolder } from '../kit/cluster.ts';

test("a program under test gets the run's kubeconfig by every default, and the developer's other files", async (t) => {
  const folder = await temporaryFolder();
  const [real, home, kubeconfig] = [join(folder.path, 'real'), join(folder.path, 'home'), join(folder.path, 'run')];
  const earlier = process.env['HOME'] ?? '';
  process.env['HOME'] = real;
  t.after(() => {
    process.env['HOME'] = earlier;
    return folder.remove();
  });
  for (const name of ['.kube', 'go/pkg']) await mkdir(join(real, name), { recursive: true });
  for (const path of [join(real, '.kube/config'), join(real, '.gitconfig'), kubeconfig]) await writeFile(path, path);

  await createHome(home, kubeconfig);
  assert.equal(await readFile(join(home, '.kube/config'), 'utf8'), kubeconfig);
  assert.equal(await readFile(join(home, '.gitconfig'), 'utf8'), join(real, '.gitconfig'));
  const others = {
    KUBECONFIG: 'a',
    KUBERNETES_SERVICE_HOST: 'a',
    HELM_KUBEAPISERVER: 'a',
    USE_EXISTING_CLUSTER: 'true',
  };
  assert.deepEqual(isolatedEnvironment({ ...others, HOME: real, KUBEBUILDER_ASSETS: 'b' }, { home, kubeconfig }), {
    GOPATH: join(real, 'go'),
    HOME: home,
    KUBEBUILDER_ASSETS: 'b',
    KUBECONFIG: kubeconfig,
    USE_EXISTING_CLUSTER: 'false',
  });
  removeTree(home);
  assert.deepEqual((await readdir(real, { recursive: true })).sort(), [
    '.gitconfig',
    '.kube',
    '.kube/config',
    'go',
    'go/pkg',
  ]);
});
