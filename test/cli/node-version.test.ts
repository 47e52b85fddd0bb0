import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../kit/cluster.ts';
import { run } from '../kit/process.ts';

/** Makes a program believe that it runs on another version. */
const asVersion = (version: string): string =>
  `data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${version}'})`;

test('on an older Node, an installed package reports the version that it needs', { timeout: 180_000 }, async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  await cp('bin', join(folder.path, 'bin'), { recursive: true }); // without tools/, as a package has it
  for (const version of ['18.20.4', '20.18.3']) {
    const args = ['--import', asVersion(version), join(folder.path, 'bin', 'keelson.mjs'), 'version'];
    const { code, stderr } = await run(process.execPath, args);
    assert.equal(code, 2, stderr);
    assert.equal(stderr, `keelson: Node 20.19 or newer is needed, this is ${version} (${process.execPath})\n`);
  }
  const { engines } = JSON.parse(readFileSync('package.json', 'utf8')) as {
    readonly engines: { readonly node: string };
  };
  assert.equal(engines.node, '>=20.19');
});
