import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { ownershipOf } from '../../../apiserver/controllers/garbage-collection/ownership.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import { encodeServed } from '../../../apiserver/store/served-bytes.ts';

const OWNER = { apiVersion: 'v1', kind: 'ConfigMap', name: 'größe', uid: 'owner' };
const FIELDS: [string, Json][] = [
  ['ownerReferences', [OWNER]],
  ['finalizers', ['orphan']],
  ['deletionTimestamp', '2026-01-01T00:00:00Z'],
  ['annotations', { ownerReferences: '"ownerReferences":[{"uid":"text"}]', uid: 'text' }],
  ['managedFields', [{ fieldsV1: { 'f:ownerReferences': {} } }]],
];

test("ownership is read from an object's own metadata, in any order, and not from a template in it", () => {
  const fields = fc.shuffledSubarray(FIELDS).map(Object.fromEntries);
  fc.assert(
    fc.property(fields, fields, fc.constantFrom('', 'x'.repeat(40_000)), (own, nested, cargo) => {
      const metadata = { ...own, uid: 'own', resourceVersion: '1' };
      const served = encodeServed({
        kind: 'Boat',
        apiVersion: 'acme.io/v1',
        metadata,
        cargo,
        template: { metadata: nested },
      });
      assert.deepEqual(ownershipOf(served), {
        uid: 'own',
        owners: own.ownerReferences ? [{ ...OWNER, blocks: false }] : [],
        deletion: own.deletionTimestamp && (own.finalizers ? 'orphan' : 'background'),
        finalizers: own.finalizers ?? [],
      });
    }),
    { numRuns: 500 },
  );
});
