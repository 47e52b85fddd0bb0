import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createCa, issueServing } from '../../pki/certificate.ts';
import { hasIssuerOf, rootCaOf } from '../../pki/root-ca.ts';

const now = Date.now();
const ca = createCa('kubernetes', now);
const namesake = createCa('kubernetes', now).certificatePem;
const serving = issueServing(ca, { commonName: 'server' }, ['127.0.0.1'], now).certificatePem;

it('the root CA is the whole bundle that has the issuer of the serving certificate', () => {
  const bundle = namesake + ca.certificatePem;
  assert.deepEqual(rootCaOf(serving, [namesake, undefined, bundle]), { pem: bundle, isFallback: false });
});

it('without an issuer, the serving certificate is only a fallback', () => {
  assert.deepEqual(rootCaOf(serving, [namesake]), { pem: serving, isFallback: true });
  const broken = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
  const published = [ca.certificatePem, namesake, serving, broken, ''];
  assert.deepEqual(
    published.map((pem) => hasIssuerOf(pem, serving)),
    [true, false, false, false, false],
  );
});
