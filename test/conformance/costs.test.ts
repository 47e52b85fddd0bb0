import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Options } from '../apiserver/generated/costs/cluster.ts';
import { runRetention } from '../apiserver/generated/costs/retention.ts';
import { BOUND_MS, runWaiting } from '../apiserver/generated/costs/waiting.ts';
import { IS_RELEASE_RUN } from '../kit/variants.ts';

async function check(
  run: (options: Options) => Promise<readonly string[]>,
  share: number,
  pattern: RegExp,
): Promise<readonly string[]> {
  const lines: string[] = [];
  const findings = await run({
    seed: 1,
    share,
    pattern,
    masters: { count: IS_RELEASE_RUN ? 3 : 1 },
    connections: 16,
    log: (line) => lines.push(line),
  });
  assert.deepEqual(findings, [], [...lines, ...findings].join('\n'));
  return lines;
}

test('no process of a master, the balancer or the console keeps the texts of padded requests', async () => {
  await check(runRetention, 0.05, /^(?!stored (other|ext))/);
});

// Even CPU time depends on the machine. `apiserver/accounts/scheduler` checks the waits on a simulated clock.
test("one user's costly requests hold up no kubelet and no administrator", async (t) => {
  const lines = await check(
    (options) => runWaiting(options, IS_RELEASE_RUN ? BOUND_MS : Number.POSITIVE_INFINITY),
    1 / 3,
    /^(tiny items (protobuf|apply)|many objects watch|selectors|flood)$/,
  );
  t.diagnostic(lines.findLast((line) => line.startsWith('the longest waits')) ?? '');
});
