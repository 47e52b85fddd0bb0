import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import { xsalsa20poly1305 } from '@noble/ciphers/salsa.js';
import { TransformError, type ValueTransformer } from './transformer.ts';

/**
 * The ciphers of Kubernetes' encryption at rest, with the bytes laid out as kube-apiserver does: the nonce, then the
 * ciphertext. Source: apiserver storage/value/encrypt.
 */

const BLOCK = 16;
const GCM_NONCE = 12;
const GCM_TAG = 16;
const DERIVATION_INFO = 32;
const SECRETBOX_NONCE = 24;
const SECRETBOX_TAG = 16;
const TOO_SHORT = 'the stored data was shorter than the required size';

/** AES-CBC with a random IV and PKCS#7 padding; nothing is authenticated. `secret`: 16, 24 or 32 bytes. */
export function aesCbc(secret: Buffer): ValueTransformer {
  const cipher = `aes-${secret.length * 8}-cbc`;
  return {
    fromStorage: (stored) => {
      if (stored.length < BLOCK) throw new TransformError(TOO_SHORT);
      if (stored.length % BLOCK !== 0) throw new TransformError('the stored data is not a multiple of the block size');
      const decipher = createDecipheriv(cipher, secret, stored.subarray(0, BLOCK));
      const parts = opened(
        () => [decipher.update(stored.subarray(BLOCK)), decipher.final()],
        'invalid padding on input',
      );
      return { value: Buffer.concat(parts), isStale: false };
    },
    toStorage: (value) => {
      const iv = randomBytes(BLOCK);
      const encryption = createCipheriv(cipher, secret, iv);
      return Buffer.concat([iv, encryption.update(value), encryption.final()]);
    },
  };
}

/**
 * AES-GCM with a random nonce. The storage key is authenticated too, so a value that was copied to another key is
 * rejected. `secret`: 16, 24 or 32 bytes, to be changed before it has written 2^32 values.
 */
export function aesGcm(secret: Buffer): ValueTransformer {
  const cipher = `aes-${secret.length * 8}-gcm` as 'aes-256-gcm';
  return {
    fromStorage: (stored, key) => {
      if (stored.length < GCM_NONCE) throw new TransformError(TOO_SHORT);
      const failed = 'cipher: message authentication failed';
      if (stored.length < GCM_NONCE + GCM_TAG) throw new TransformError(failed);
      const decipher = createDecipheriv(cipher, secret, stored.subarray(0, GCM_NONCE));
      const end = stored.length - GCM_TAG;
      decipher.setAAD(Buffer.from(key, 'latin1')).setAuthTag(stored.subarray(end));
      // GCM has no padding, so `final` only verifies the tag.
      const value = decipher.update(stored.subarray(GCM_NONCE, end));
      opened(() => decipher.final(), failed);
      return { value, isStale: false };
    },
    toStorage: (value, key) => {
      const nonce = randomBytes(GCM_NONCE);
      const encryption = createCipheriv(cipher, secret, nonce).setAAD(Buffer.from(key, 'latin1'));
      return Buffer.concat([nonce, encryption.update(value), encryption.final(), encryption.getAuthTag()]);
    },
  };
}

/** AES-GCM with a key of its own for each value, derived from `seed` and from random bytes that precede the value. */
export function derivedAesGcm(seed: Buffer): ValueTransformer {
  // The first block of HKDF-Expand (RFC 5869, section 2.3). Node's hkdf would also run the extract step.
  const cipherOf = (info: Buffer) => aesGcm(createHmac('sha256', seed).update(info).update('\x01').digest());
  return {
    fromStorage: (stored, key) =>
      cipherOf(stored.subarray(0, DERIVATION_INFO)).fromStorage(stored.subarray(DERIVATION_INFO), key),
    toStorage: (value, key) => {
      const info = randomBytes(DERIVATION_INFO);
      return Buffer.concat([info, cipherOf(info).toStorage(value, key)]);
    },
  };
}

/**
 * XSalsa20 and Poly1305 with a random nonce (NaCl's secretbox): the value is authenticated, its storage key is not.
 * `secret`: 32 bytes.
 */
export function secretbox(secret: Buffer): ValueTransformer {
  return {
    fromStorage: (stored) => {
      if (stored.length < SECRETBOX_NONCE + SECRETBOX_TAG) throw new TransformError(TOO_SHORT);
      const box = xsalsa20poly1305(secret, stored.subarray(0, SECRETBOX_NONCE));
      const value = opened(
        () => box.decrypt(stored.subarray(SECRETBOX_NONCE)),
        'the stored data could not be authenticated',
      );
      return { value: Buffer.from(value.buffer, value.byteOffset, value.length), isStale: false };
    },
    toStorage: (value) => {
      const nonce = randomBytes(SECRETBOX_NONCE);
      return Buffer.concat([nonce, xsalsa20poly1305(secret, nonce).encrypt(value)]);
    },
  };
}

/** The library's reason is not shown, because it would help an attacker that tries keys. */
function opened<T>(open: () => T, failure: string): T {
  try {
    return open();
  } catch {
    throw new TransformError(failure);
  }
}
