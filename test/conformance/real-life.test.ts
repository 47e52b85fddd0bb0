import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { SEVERAL_PROCESSES } from '../kit/installation.ts';
import { run } from '../kit/process.ts';
import { IS_RELEASE_RUN, variants } from '../kit/variants.ts';

test('a life on real processes ends healthy', async () => {
  const main = join(import.meta.dirname, '../../chaos/cluster/life/main.js');
  const procedures = variants(['recover', 'revoke', 'rebuild', 'upgrade'], 2);
  const { code, stdout, stderr } = await run('unshare', ['--net', process.execPath, main, '28', procedures.join()], {
    env: IS_RELEASE_RUN ? SEVERAL_PROCESSES : {},
    timeoutMs: 900_000,
  });
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /the life ends healthy/);
});
