import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { DerError, Tag } from '../base/der.ts';
import { PKI_LIMITS } from './limits.ts';
import { bytesOf, type Element, fieldsOf, itemsOf, parseDer, typeOf } from './strict-der.ts';

/**
 * Reads keys that clients send. OpenSSL gets only the kinds that Go supports. With others, a number in the key decides
 * how long it computes: the rounds of a key's encryption, or the size of a DSA group.
 */

// Object identifiers, as the hexadecimal digits of their content.
const RSA = '2a864886f70d010101';
const ED25519 = '2b6570';
const EC = '2a8648ce3d0201';
/** P-224, P-256, P-384 and P-521. */
const CURVES = ['2b81040021', '2a8648ce3d030107', '2b81040022', '2b81040023'];
const UNCOMPRESSED_POINT = 4;

/** Parses a SubjectPublicKeyInfo. Errors: DerError. */
export function parsePublicKey(info: Element): KeyObject {
  const [algorithm, bits] = fieldsOf(info, [Tag.SEQUENCE, Tag.BIT_STRING]);
  checkAlgorithm(algorithm);
  const value = bytesOf(bits);
  if (typeOf(algorithm) === EC && value[0] !== UNCOMPRESSED_POINT)
    throw new DerError('x509: failed to unmarshal elliptic curve point');
  if (typeOf(algorithm) === RSA) {
    const [modulus, exponent] = fieldsOf(parseDer(value), [Tag.INTEGER, Tag.INTEGER]);
    const sizeBits = BigInt(`0x${modulus.content.toString('hex')}`).toString(2).length;
    if (sizeBits < PKI_LIMITS.minRsaBits) throw new DerError(`crypto/rsa: ${sizeBits}-bit keys are insecure`);
    if (exponent.content.length > PKI_LIMITS.maxRsaExponentBytes)
      throw new DerError('x509: invalid RSA public exponent');
  }
  try {
    return createPublicKey({ key: info.whole, format: 'der', type: 'spki' });
  } catch {
    throw new DerError('x509: malformed public key');
  }
}

/** Parses an unencrypted key in PKCS #1, PKCS #8 or SEC 1. Returns undefined for anything else. */
export function parsePrivateKey(bytes: Buffer): KeyObject | undefined {
  try {
    const [version, second] = itemsOf(parseDer(bytes), Tag.SEQUENCE);
    if (version?.tag !== Tag.INTEGER || second === undefined) return undefined;
    const type = second.tag === Tag.INTEGER ? 'pkcs1' : second.tag === Tag.OCTET_STRING ? 'sec1' : 'pkcs8';
    if (type === 'pkcs8') checkAlgorithm(second);
    return createPrivateKey({ key: bytes, format: 'der', type });
  } catch {
    return undefined;
  }
}

function checkAlgorithm(algorithm: Element): void {
  const type = typeOf(algorithm);
  if (type === RSA || type === ED25519) return;
  if (type !== EC) throw new DerError('x509: unsupported public key algorithm');
  const [, curve] = fieldsOf(algorithm, [Tag.OBJECT_IDENTIFIER, Tag.OBJECT_IDENTIFIER]);
  if (!CURVES.includes(curve.content.toString('hex'))) throw new DerError('x509: unsupported elliptic curve');
}
