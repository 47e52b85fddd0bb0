import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { digestOf } from '../../../storage/etcd-file/digest.ts';
import { memoryFile } from './kit.ts';

test('the digest covers every byte, wherever the last read ends', async () => {
  for (const mebibytes of [0, 0.5, 1, 1.5, 2, 3.5]) {
    const bytes = randomBytes(mebibytes * 2 ** 20);
    const digest = createHash('sha256').update(bytes).digest();
    const found = await digestOf(memoryFile(Buffer.concat([bytes, digest])));
    assert.deepEqual(found, { digest, hasDigest: true, isEqual: true }, `${mebibytes} MiB`);
  }
});
