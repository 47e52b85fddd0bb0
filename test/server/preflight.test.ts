import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { run } from '../kit/process.ts';

const PREFLIGHT = new URL('../../server/process/preflight.js', import.meta.url).href;
const CHECK = `
  const { workerData } = require('node:worker_threads');
  import(workerData.preflight).then(({ checkDirectory }) => {
    for (let i = 0; i < 2000; i++) checkDirectory('data-dir', workerData.path);
  });
`;

test('members that start concurrently find free space under a parent that does not exist yet', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-preflight-'));
  try {
    const ends = ['m0', 'm1', 'm2'].map(async (name) => {
      const workerData = { preflight: PREFLIGHT, path: join(folder, 'cluster', name) };
      const [code] = await once(new Worker(CHECK, { eval: true, workerData }), 'exit');
      return code as number;
    });
    assert.deepEqual(await Promise.all(ends), [0, 0, 0]);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});

// A recursive mkdir of Node 20 never returns there, so the check gets a process that can be killed.
test('a directory in /proc is rejected', { skip: process.platform !== 'linux' && 'needs Linux' }, async () => {
  const program = `import('${PREFLIGHT}').then(({ checkDirectory }) => checkDirectory('data-dir', '/proc/none'))`;
  const { stderr } = await run(process.execPath, ['--eval', program]);
  assert.match(stderr, /--data-dir: cannot use \/proc\/none as a directory/);
});
