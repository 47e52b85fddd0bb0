import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { pods } from '../../../apiserver/api/core/pod-kind.ts';
import { textAttribute } from '../../../apiserver/cache/attributes.ts';
import { Entry } from '../../../apiserver/cache/entry.ts';
import { REGISTRY_LIMITS } from '../../../apiserver/registry/limits.ts';
import { OwnWrites } from '../../../apiserver/registry/own-writes.ts';
import { servedBytes } from '../../../apiserver/registry/stored-form.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { encodeStored } from '../../../apiserver/store/served-bytes.ts';

const PLACE = { namespace: 'ns', name: 'a' };
const podOn = (nodeName: string | undefined, note = ''): KubeObject => ({
  kind: 'Pod',
  apiVersion: 'v1',
  metadata: { ...PLACE, annotations: { nodeName: 'decoy', note } },
  spec: { nodeSelector: { nodeName: 'decoy' }, ...(nodeName === undefined ? {} : { nodeName }) },
  status: { phase: 'Running' },
});

function expecting(...objects: readonly KubeObject[]): OwnWrites {
  const writes = new OwnWrites(pods);
  for (const [i, object] of objects.entries()) writes.expect(`key-${i}`, { object, stored: encodeStored(object) });
  return writes;
}

describe('the entry of an own write', () => {
  for (const nodeName of ['node-1', 'a"\\é', undefined])
    it(`equals the one that is read from the value, on ${nodeName}`, () => {
      const value = encodeStored(podOn(nodeName));
      const own = expecting(podOn(nodeName)).entryOf('key-0', PLACE, value, 7);
      const read = new Entry(PLACE, 7, servedBytes(pods, value, 7));
      assert.ok(own?.isOwn);
      assert.deepEqual(own.bytes, read.bytes);
      for (const field of (pods.indexedFields ?? []).map(textAttribute)) assert.equal(field.of(own), field.of(read));
    });

  it('is not used for the value of another writer', () => {
    assert.equal(expecting(podOn('ours')).entryOf('key-0', PLACE, encodeStored(podOn('hers')), 7), undefined);
  });

  it('is forgotten when too many writes are not reported', () => {
    const large = podOn('node-1', 'x'.repeat(REGISTRY_LIMITS.ownWriteBytes / 9));
    const writes = expecting(...Array.from({ length: 9 }, () => large));
    assert.equal(writes.entryOf('key-0', PLACE, encodeStored(large), 7), undefined);
    assert.ok(writes.entryOf('key-1', PLACE, encodeStored(large), 8));
  });
});
