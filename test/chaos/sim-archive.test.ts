import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed } from '../../chaos/sim/run-seed.ts';

test("under crashes and lost uploads, every restored revision equals the cluster's state", async () => {
  const { findings, revision } = await runSeed(1, { profile: 'archive', durationMs: 3000 });
  assert.deepEqual(findings, [], 'see: npm run sim -- --seeds 1..20 --profile archive');
  assert.ok(revision > 1);
});

test('leader changes leave no gap in the archive, and a seed replays', async () => {
  const options = { profile: 'archive-leaders', durationMs: 2000, hashed: true } as const;
  const first = await runSeed(1, options);
  assert.deepEqual(first.findings, [], 'see: npm run sim -- --seeds 1..20 --profile archive-leaders');
  assert.equal((await runSeed(1, options)).trace, first.trace);
});

test('a backup is healthy only while it restores exactly, and becomes healthy again', async () => {
  const lines: string[] = [];
  const { findings } = await runSeed(8, { profile: 'archive-lifecycle', onLine: ({ text }) => lines.push(text) });
  assert.deepEqual(findings, [], 'see: npm run sim -- --seeds 1..60 --profile archive-lifecycle');
  assert.ok(lines.includes('archive: the status is healthy, and the restore is exact'));
});
