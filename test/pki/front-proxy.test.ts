import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { LEAF_VALIDITY_MS } from '../../pki/certificate.ts';
import { ensureFrontProxy } from '../../pki/front-proxy.ts';

test('front proxies of one directory share a CA, and present a new certificate before the last expires', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-front-proxy-'));
  try {
    const now = Date.now();
    const [first, second] = await Promise.all([1, 2].map(() => ensureFrontProxy(join(folder, 'front-proxy'), now)));
    assert.ok(first && second);
    assert.equal(first.caPem, second.caPem);
    const pair = first.client(now);
    assert.equal(first.client(now + LEAF_VALIDITY_MS / 2), pair);
    const later = now + 0.95 * LEAF_VALIDITY_MS;
    const renewed = new X509Certificate(first.client(later).certificatePem);
    assert.ok(Date.parse(renewed.validTo) > later + LEAF_VALIDITY_MS / 2);
    assert.ok(renewed.verify(new X509Certificate(first.caPem).publicKey));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});
