import assert from 'node:assert/strict';
import { mkdir, readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { replaySpace } from '../../history/archive/replay-space.ts';
import { openScratch } from '../../io/node/scratch.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { temporaryFolder } from '../kit/cluster.ts';

const folder = await temporaryFolder();
after(() => folder.remove());

const MIB = 2 ** 20;

test('a store that outgrows its memory moves to a private directory, which closing removes', async (t) => {
  t.mock.method(process, 'constrainedMemory', () => 256 * MIB);
  const parent = join(folder.path, 'growing');
  await mkdir(parent);
  const backend = await replaySpace(parent).open(0);
  const keys = Array.from({ length: 12 }, (_, i) => encodeRevisionKey(i + 2, 0, false));
  for (const [i, key] of keys.entries()) {
    await backend.write([{ op: 'put', space: 'revision', key, value: new Uint8Array(MIB).fill(i) }]);
    assert.equal((await readdir(parent)).length, i < 7 ? 0 : 1, `after ${i + 1} MiB`);
  }
  assert.equal((await stat(join(parent, ...(await readdir(parent))))).mode & 0o777, 0o700);
  const values = await backend.getMany('revision', keys);
  assert.deepEqual(
    values.map((value) => value?.at(-1)),
    [...keys.keys()],
  );
  await backend.close();
  assert.deepEqual(await readdir(parent), []);
});

test('a store that cannot fit fails before anything is read', async () => {
  const parent = join(folder.path, 'small');
  await assert.rejects(replaySpace(parent).open(2 ** 52), {
    code: 'NO_SPACE',
    message: /needs at least .* of temporary space/,
  });
  assert.deepEqual(await readdir(parent), []);
});

test('the next use removes the directory of a killed process, and no other', async () => {
  const parent = join(folder.path, 'leftovers');
  const running = await openScratch(parent);
  await writeFile(join(running.path, 'kept'), '');
  await mkdir(join(parent, 'keelson-scratch-killed', 'files', 'backend'), { recursive: true });
  await mkdir(join(parent, 'keelson-scratch-notes'));
  await (await openScratch(parent)).remove();
  assert.deepEqual(await readdir(running.path), ['kept']);
  await running.remove();
  assert.deepEqual(await readdir(parent), ['keelson-scratch-notes']);
});
