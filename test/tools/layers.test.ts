import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../kit/cluster.ts';

test('the layer check sees dynamic imports, and cycles of files and of modules', async (t) => {
  const { checkLayers } = await import(new URL('../../../tools/layers.mjs', import.meta.url).href);
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  const files = { 'base/a.ts': '../io/b.ts', 'io/b.ts': '../base/c.ts', 'base/c.ts': './d.ts', 'base/d.ts': './c.ts' };
  for (const [file, target] of Object.entries(files)) {
    await mkdir(join(folder.path, dirname(file)), { recursive: true });
    await writeFile(join(folder.path, file), `await import('${target}');`);
  }
  assert.deepEqual(checkLayers(folder.path), [
    'base/a.ts: base may not import io',
    'cycle: base/c.ts -> base/d.ts -> base/c.ts',
    'cycle: base -> io -> base',
  ]);
});
