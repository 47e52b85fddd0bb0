import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '../kit/process.ts';

test('the masters and the balancer give up a silent master, but not a busy one', async () => {
  const args = ['--net', process.execPath, join(import.meta.dirname, 'silent-master-run.js')];
  const { code, stderr } = await run('unshare', args, { timeoutMs: 600_000 });
  assert.equal(code, 0, stderr);
});
