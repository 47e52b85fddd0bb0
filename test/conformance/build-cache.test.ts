import assert from 'node:assert/strict';
import { readdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { buildOnce } from '../kit/build-cache.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { start } from '../kit/process.ts';

const { path: cache, remove } = await temporaryFolder();
after(remove);
const fill = (folder: string): Promise<void> => writeFile(join(folder, 'whole'), '');

test('concurrent callers share one build', async (t) => {
  const build = t.mock.fn(fill);
  const folders = await Promise.all([1, 2, 3].map(() => buildOnce({ cache, name: 'shared', key: 'a' }, build)));
  assert.equal(build.mock.callCount(), 1);
  for (const folder of folders) assert.deepEqual(await readdir(folder), ['whole']);
});

test('a killed build releases the lock, and its files are not used', async () => {
  const id = { cache, name: 'killed', key: 'a' };
  const program = `import { writeFileSync } from 'node:fs';
    import { buildOnce } from '${new URL('../kit/build-cache.js', import.meta.url)}';
    await buildOnce(${JSON.stringify(id)}, (folder) => {
      writeFileSync(folder + '/half', '');
      process.kill(process.pid, 'SIGKILL');
    });`;
  const builder = start(process.execPath, ['--input-type=module', '--eval', program]);
  assert.equal(await builder.exited, null, builder.errors());
  assert.deepEqual(await readdir(await buildOnce(id, fill)), ['whole']);
});

test('a build with another key is removed, unless it was used recently', async () => {
  const build = (key: string): Promise<string> => buildOnce({ cache, name: 'keys', key }, fill);
  await build('recent');
  await utimes(await build('unused'), 0, 0);
  await build('new');
  assert.deepEqual((await readdir(join(cache, 'keys'))).sort(), ['new', 'recent']);
});
