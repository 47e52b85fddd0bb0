import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

const PAGE = 'docs/testing/start-cluster.md';

const run = promisify(execFile);

/** The examples import the package by its name: a folder inside of it may do so. */
test(`the examples of ${PAGE} run`, { timeout: 120_000 }, async (t) => {
  const examples = [...(await readFile(PAGE, 'utf8')).matchAll(/^```js test\n(.*?)^```$/gms)];
  assert.ok(examples.length > 0);
  await mkdir('.build', { recursive: true });
  const folder = await mkdtemp(join('.build', 'examples-'));
  t.after(() => rm(folder, { recursive: true }));
  for (const [i, [, text = '']] of examples.entries()) {
    const file = join(folder, `example-${i}.mjs`);
    await writeFile(file, text);
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    const { stdout } = await run(process.execPath, ['--test', file], { env, timeout: 90_000 });
    assert.match(stdout, /pass 1\b/);
  }
});
