import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configMap } from '../../../apiserver/api/core/config-map.ts';
import { decodeEnvelope, encodeEnvelope } from '../../../apiserver/scheme/envelope.ts';

test('protobuf carries the first and the last time that JSON accepts', () => {
  for (const creationTimestamp of ['0000-01-01T00:00:00Z', '9999-12-31T23:59:59Z']) {
    const bytes = encodeEnvelope({ kind: 'ConfigMap', apiVersion: 'v1', metadata: { creationTimestamp } }, configMap);
    assert.deepEqual(decodeEnvelope(Buffer.from(bytes), () => configMap).object.metadata, { creationTimestamp });
  }
});
