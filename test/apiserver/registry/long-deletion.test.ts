import assert from 'node:assert/strict';
import { test } from 'node:test';
import { builtInResources } from '../../../apiserver/api/built-ins.ts';
import type { ResourceDefinition } from '../../../apiserver/registry/definition.ts';
import { planDeletion } from '../../../apiserver/registry/deletion.ts';
import { objectFromStore, servedBytes } from '../../../apiserver/registry/stored-form.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';

const MAX_INT64 = 2n ** 63n - 1n;
const pods = builtInResources({} as never).find(({ kind }) => kind === 'Pod') as ResourceDefinition;
const LAST = '9999-12-31T23:59:59Z';

function marked(object: object, options: object = {}): KubeObject {
  const step = planDeletion(pods, object as KubeObject, options, 0);
  assert.ok(step.type === 'mark');
  return step.object;
}

test('any grace period gives a time and a number that Go can read, and can be shortened', () => {
  for (const seconds of [999_999_999_999, 2 ** 63, MAX_INT64]) {
    const pod = { metadata: {}, spec: { nodeName: 'n', terminationGracePeriodSeconds: seconds }, status: {} };
    const expected = { deletionTimestamp: LAST, deletionGracePeriodSeconds: Math.min(Number(seconds), 2 ** 53 - 1) };
    assert.deepEqual(marked(pod).metadata, expected);
    assert.deepEqual(marked(pod, { gracePeriodSeconds: seconds }).metadata, expected);
    assert.equal(marked(marked(pod), { gracePeriodSeconds: 30 }).metadata?.deletionTimestamp, '1970-01-01T00:00:30Z');
  }
});

test('a deletion raises the generation up to the largest int64', () => {
  for (const generation of [MAX_INT64 - 1n, MAX_INT64])
    assert.equal(
      marked({ metadata: { generation, finalizers: ['a/b'] }, spec: {}, status: {} }).metadata?.generation,
      MAX_INT64,
    );
});

test('a Pod that is stored with a year beyond 9999 is served and updated with the last valid time', () => {
  const metadata = { name: 'p', deletionTimestamp: '+033715-09-24T09:04Z' };
  const value = Buffer.from(JSON.stringify({ kind: 'Pod', apiVersion: 'v1', metadata, spec: {}, status: {} }));
  assert.equal(JSON.parse(String(servedBytes(pods, value, 5))).metadata.deletionTimestamp, LAST);
  assert.equal(objectFromStore(pods, pods, value, 5).metadata?.deletionTimestamp, LAST);
});
