import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNodesRenewed } from '../../server/master/keys/stale-nodes.ts';
import { createAuthorities } from '../../server/master/state/keys/authorities.ts';

const ROTATED_MS = Date.UTC(2027, 0, 1);
const caPem = [ROTATED_MS, ROTATED_MS - 3_600_000].map((nowMs) => createAuthorities(nowMs)['ca.crt']).join('');

const check = (...issued: readonly (readonly [user: string, afterMs: number])[]): Promise<void> =>
  assertNodesRenewed(
    issued.map(([user, afterMs]) => ({ user, issuedMs: ROTATED_MS + afterMs })),
    { caPem, exists: async (name) => name !== 'deleted' },
  );

test('renewed nodes, deleted nodes and other users do not hold up a rotation', () =>
  check(['system:node:a', 0], ['system:node:a', -1_000], ['system:node:deleted', -1_000], ['alice', -1_000]));

test('nodes with only old certificates are named, up to a limit', async () => {
  await assert.rejects(check(['system:node:a', 1_000], ['system:node:b', -1_000]), /locked out: b\. /);
  const many = Array.from({ length: 30 }, (_, i) => [`system:node:n${10 + i}`, -1_000] as const);
  await assert.rejects(check(...many), /locked out: n10, .*, n19 and others\. /);
});
