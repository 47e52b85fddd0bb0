import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

const PAGE = 'docs/testing/start-cluster.md';

const run = promisify(execFile);

/** The examples import the package by its name: a folder inside of it may do so. */
test(`the examples of ${PAGE} run`, { timeout: 120_000 }, async (t) => {
  const examples = [...(await readFile(PAGE, 'utf8')).matchAll(/^```js test\n(.*?)^```$/gms)];
  assert.ok(examples.length > 0);
  const folder = await mkdtemp(join('dist', 'examples-'));
  t.after(() => rm(folder, { recursive: true }));
  for (const [i, [, text = '']] of examples.entries()) {
    const file = join(folder, `example-${i}.mjs`);
    await writeFile(file, text);
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    const { stdout } = await run(process.execPath, ['--test', file], { env, timeout: 90_000 });
    assert.match(stdout, /pass 1\b/);
  }
});

test('the example for pytest runs', { timeout: 120_000 }, async (t) => {
  const isThere = await run('python3', ['-c', 'import pytest']).then(
    () => true,
    () => false,
  );
  if (!isThere) return t.skip('there is no pytest');
  const [, text = ''] =
    /^```python test\n(.*?)^```$/ms.exec(await readFile('docs/testing/other-languages.md', 'utf8')) ?? [];
  const folder = await mkdtemp(join(tmpdir(), 'keelson-pytest-'));
  t.after(() => rm(folder, { recursive: true }));
  const file = join(folder, 'test_example.py');
  await writeFile(file, text);
  const options = ['-p', 'no:cacheprovider', '--basetemp', join(folder, 'clusters')];
  await symlink(resolve('bin/keelson.mjs'), join(folder, 'keelson'));
  const env = { ...process.env, PATH: `${folder}:${process.env['PATH']}` };
  const { stdout } = await run('python3', ['-m', 'pytest', ...options, file], { env, timeout: 90_000 });
  assert.match(stdout, /1 passed/);
});
