import { createPrivateKey, createPublicKey, hash, X509Certificate } from 'node:crypto';
import { BoundedMap } from '../base/bounded-map.ts';
import { missingPemText, pemBlocks } from '../base/pem.ts';
import type { KeyPair } from './certificate.ts';

/** Thrown for an unusable PEM file that a flag names. `message` is one line for the user. */
export class PemError extends Error {
  override readonly name = 'PemError';
}

/** The digests of the texts that have passed a check. Servers read their files every two seconds, and parsing is slow. */
const passed = new BoundedMap<true>(64 * 1024);

/** Runs a check that throws if it fails, unless the same PEM text has passed before. */
function checkOnce(pem: string, check: () => unknown): void {
  const digest = hash('sha256', pem, 'base64');
  if (passed.get(digest) === undefined) check();
  passed.set(digest, true);
}

/** Parses one certificate or a bundle from a file's text. Errors: PemError. */
export function certificatesOf(text: string, path: string, flag: string): string {
  const blocks = pemBlocks(text).filter(({ label }) => label === 'CERTIFICATE');
  if (blocks.length === 0) throw new PemError(`${flag}: ${path} ${missingPemText(text, 'certificate')}`);
  for (const { pem } of blocks) {
    try {
      checkOnce(pem, () => new X509Certificate(pem));
    } catch {
      throw new PemError(`${flag}: ${path} holds a certificate that cannot be read`);
    }
  }
  return blocks.map(({ pem }) => pem).join('');
}

/** Parses the private key from a file's text. Errors: PemError. */
export function privateKeyOf(text: string, path: string, flag: string): string {
  const key = pemBlocks(text).find(({ label }) => label.endsWith('PRIVATE KEY'));
  try {
    if (key !== undefined) {
      checkOnce(key.pem, () => createPrivateKey(key.pem));
      return key.pem;
    }
  } catch {
    // The reason might quote the key.
  }
  throw new PemError(`${flag}: ${path} ${missingPemText(text, 'private key')}`);
}

/**
 * Returns a file's public keys. As in kube-apiserver, it may hold public keys, certificates or private keys. Errors:
 * PemError.
 */
export function publicKeysOf(text: string, path: string, flag: string): readonly string[] {
  const keys: string[] = [];
  for (const { label, pem } of pemBlocks(text)) {
    if (label === 'EC PARAMETERS') continue;
    try {
      const key = createPublicKey(pem);
      const fits = key.asymmetricKeyType === 'rsa' || key.asymmetricKeyType === 'ec';
      if (fits) keys.push(key.export({ type: 'spki', format: 'pem' }).toString());
    } catch {
      throw new PemError(`${flag}: ${path} holds a key that cannot be read`);
    }
  }
  if (keys.length === 0) throw new PemError(`${flag}: ${path} holds no RSA or EC key`);
  return keys;
}

/** Errors: PemError when the key is not the certificate's. */
export function checkKeyPair(pair: KeyPair, flags: string): void {
  checkOnce(JSON.stringify([pair.certificatePem, pair.keyPem]), () => {
    if (!new X509Certificate(pair.certificatePem).checkPrivateKey(createPrivateKey(pair.keyPem)))
      throw new PemError(`${flags}: the private key is not the certificate's`);
  });
}
