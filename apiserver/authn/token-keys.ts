import { createHash, createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';

/** A public key that service-account tokens may be signed with. */
export interface VerifyingKey {
  readonly keyId: string;
  readonly algorithm: SigningAlgorithm;
  readonly key: KeyObject;
}

export type SigningAlgorithm = 'RS256' | 'ES256' | 'ES384' | 'ES512';

/**
 * Extracts the key from a PEM public key, certificate or private key. Returns undefined for a type that cannot sign
 * tokens.
 */
export function verifyingKey(pem: string): VerifyingKey | undefined {
  const key = createPublicKey(pem);
  const algorithm = algorithmOf(key);
  return algorithm === undefined ? undefined : { keyId: keyIdOf(key), algorithm, key };
}

/** Parses a private signing key, and returns it with the ID of its public key. */
export function signingKey(pem: string): VerifyingKey | undefined {
  const key = createPrivateKey(pem);
  const algorithm = algorithmOf(key);
  return algorithm === undefined ? undefined : { keyId: keyIdOf(createPublicKey(key)), algorithm, key };
}

/** Returns the only algorithm allowed for a key. A token's header never selects it. */
function algorithmOf(key: KeyObject): SigningAlgorithm | undefined {
  if (key.asymmetricKeyType === 'rsa') return 'RS256';
  if (key.asymmetricKeyType !== 'ec') return undefined;
  switch (key.asymmetricKeyDetails?.namedCurve) {
    case 'prime256v1':
      return 'ES256';
    case 'secp384r1':
      return 'ES384';
    case 'secp521r1':
      return 'ES512';
    default:
      return undefined;
  }
}

/** Returns base64url(SHA-256(SubjectPublicKeyInfo)): the `kid` kube-apiserver gives the same key. */
function keyIdOf(publicKey: KeyObject): string {
  return createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('base64url');
}
