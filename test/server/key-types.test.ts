import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { keyTypeOf } from '../../pki/keys.ts';
import { nodeHost } from '../../server/host/node.ts';
import {
  createAuthorities,
  placeAuthorities,
  replaceAuthorities,
  rotationStages,
} from '../../server/master/state/keys/authorities.ts';
import { ensureLeaves, readPair } from '../../server/master/state/keys/leaves.ts';
import { temporaryFolder } from '../kit/cluster.ts';

test('renewal and rotation keep the type of each key, unless another is named', async (t) => {
  const { path: pki, remove } = await temporaryFolder();
  t.after(remove);
  const nowMs = Date.now();
  const first = createAuthorities(nowMs, { typeOf: (file) => (file === 'ca.key' ? 'RSA-2048' : 'ECDSA-P256') });
  await placeAuthorities({ ...nodeHost, pki }, () => first);
  const leaf = { path: join(pki, 'server'), caPath: join(pki, 'ca'), subject: { commonName: 's' }, hosts: ['a'] };
  const issue = async (): Promise<string> => {
    await ensureLeaves([leaf], nodeHost, { isForced: true });
    return keyTypeOf((await readPair(leaf.path, nodeHost.disk)).keyPem);
  };
  assert.deepEqual([await issue(), await issue()], ['RSA-2048', 'RSA-2048']);
  const kept = rotationStages(first, { nowMs, sealKey: '' })[2] ?? first;
  assert.notEqual(kept['ca.key'], first['ca.key']);
  assert.deepEqual([kept['ca.key'], kept['sa.key']].map(keyTypeOf), ['RSA-2048', 'ECDSA-P256']);
  await replaceAuthorities(
    { ...nodeHost, pki },
    rotationStages(first, { nowMs, sealKey: '', keyType: 'ECDSA-P256' })[2] ?? first,
  );
  assert.equal(await issue(), 'ECDSA-P256');
});
