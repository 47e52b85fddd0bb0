import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../base/prng.ts';
import { runExtremes } from '../apiserver/generated/extremes/run.ts';
import { client } from '../kit/cluster.ts';
import { IS_RELEASE_RUN } from '../kit/variants.ts';

/** One case for each way in which an object can stop a master or its clients. */
const ALWAYS = [
  'Job spec.completions highest',
  'StatefulSet spec.replicas highest',
  'Pod spec.terminationGracePeriodSeconds highest',
  'Pod spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution longest',
];

/** The share of the other cases, except for the longest lists. */
const SHARE = IS_RELEASE_RUN ? 0.05 : 0.03;

test('masters serve a bystander beside a sample of extreme objects, which kubectl can read', async () => {
  const random = new Prng(1);
  const lines: string[] = [];
  const { stored, skipped, findings } = await runExtremes({
    seed: 1,
    count: IS_RELEASE_RUN ? 3 : 1,
    kubectl: client('KUBECTL_NEW'),
    isWanted: ({ title, extreme }) => random.chance(extreme === 'longest' ? 0.01 : SHARE) || ALWAYS.includes(title),
    log: (line) => lines.push(line),
  });
  assert.deepEqual(findings, [], [...lines.slice(-50), ...findings].join('\n'));
  assert.deepEqual(
    skipped.filter((title) => ALWAYS.includes(title)),
    [],
  );
  assert.ok(stored > 40, `${stored} cases were stored`);
});
