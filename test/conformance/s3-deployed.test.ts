import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { run } from '../kit/process.ts';

const CASES = fileURLToPath(new URL('s3-deployed/cases.js', import.meta.url));

// The credential chain has default addresses, so a mistake in a case must not be able to reach any network.
test('S3 works with roles, proxies and host names, in a network namespace that has only loopback', async (t) => {
  const script = 'ip link set lo up && exec "$@"';
  const args = ['--net', 'sh', '-c', script, 'sh', process.execPath, '--test-reporter=tap', CASES];
  const env = { NODE_TEST_CONTEXT: undefined };
  const { code, stdout, stderr } = await run('unshare', args, { env, timeoutMs: 300_000 });
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /^# pass [1-9]/m);
  for (const [line] of stdout.matchAll(/^ok .*/gm)) t.diagnostic(line);
});
