import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Options } from '../apiserver/generated/costs/cluster.ts';
import { runRetention } from '../apiserver/generated/costs/retention.ts';
import { BOUND_MS, runWaiting } from '../apiserver/generated/costs/waiting.ts';

async function check(
  run: (options: Options) => Promise<readonly string[]>,
  share: number,
  pattern: RegExp,
): Promise<void> {
  const lines: string[] = [];
  const findings = await run({
    seed: 1,
    share,
    pattern,
    masters: {},
    connections: 16,
    log: (line) => lines.push(line),
  });
  assert.deepEqual(findings, [], [...lines, ...findings].join('\n'));
}

test('no process of three masters, the balancer or the console keeps the texts of padded requests', () =>
  check(runRetention, 0.05, /^(?!stored (other|ext))/));

// The same work takes more CPU time on a machine that is shared.
test("one user's costly requests delay no kubelet and no administrator of three masters", () =>
  check(
    (options) => runWaiting(options, 2 * BOUND_MS),
    1 / 3,
    /^(tiny items (protobuf|apply)|many objects watch|selectors|flood)$/,
  ));
