import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findLockouts } from '../../server/master/keys/stale-clients.ts';
import { createAuthorities } from '../../server/master/state/keys/authorities.ts';

const ROTATED_MS = Date.UTC(2027, 0, 1);
const caPem = [ROTATED_MS, ROTATED_MS - 3_600_000].map((nowMs) => createAuthorities(nowMs)['ca.crt']).join('');

const check = async (...issued: readonly (readonly [user: string, afterMs: number])[]): Promise<string> =>
  (
    await findLockouts(
      issued.map(([user, afterMs]) => ({ user, issuedMs: ROTATED_MS + afterMs })),
      { caPem, nodeExists: async (name) => name !== 'deleted', countsUser: (name) => name !== 'admin' },
    )
  ).join('; ');

test('renewed clients, deleted nodes, the masters and users of an earlier CA do not hold up a rotation', async () => {
  const renewed = ['system:node:a', 'alice'].flatMap((user) => [[user, 0] as const, [user, -1_000] as const]);
  assert.equal(await check(...renewed, ['system:node:deleted', -1_000], ['admin', -1_000], ['bob', -7_200_000]), '');
});

test('nodes and users with only old certificates are named, up to a limit', async () => {
  const found = await check(['system:node:a', 1_000], ['system:node:b', -1_000], ['alice', -1_000]);
  assert.match(found, /nodes .* locked out: b\. .* users .* locked out: alice\. /);
  const many = Array.from({ length: 30 }, (_, i) => [`system:node:n${10 + i}`, -1_000] as const);
  assert.match(await check(...many), /locked out: n10, .*, n19 and others\. /);
});
