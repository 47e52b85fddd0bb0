import {
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto';

/** An X25519 key pair. Its private key is never stored, so no copy of a disk opens what was sent to it. */
export interface Recipient {
  /** SPKI, in base64. */
  readonly publicKey: string;
  readonly privateKey: KeyObject;
}

/** A text that only one recipient can read. */
export interface Envelope {
  /** The sender's single-use public key. */
  readonly from: string;
  readonly sealed: string;
}

const CIPHER = 'aes-256-gcm';
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Returns a new key for `seal`, as the text of `seal.key`. */
export const createSealKey = (): string => `${randomBytes(KEY_BYTES).toString('hex')}\n`;

/** Encrypts a text with a hexadecimal key, and returns the nonce, the tag and the ciphertext in base64. */
export function seal(text: string, key: string): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, Buffer.from(key.trim(), 'hex'), nonce);
  const body = Buffer.concat([cipher.update(text), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), body]).toString('base64');
}

/** Returns the text, or undefined if it was changed or sealed with another key. */
export function unseal(sealed: string, key: string): string | undefined {
  const bytes = Buffer.from(sealed, 'base64');
  try {
    const nonce = bytes.subarray(0, NONCE_BYTES);
    const decipher = createDecipheriv(CIPHER, Buffer.from(key.trim(), 'hex'), nonce, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
    return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()]).toString();
  } catch {
    return undefined;
  }
}

/** Returns a new key pair. */
export function createRecipient(): Recipient {
  const { publicKey, privateKey } = generateKeyPairSync('x25519');
  return { publicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64'), privateKey };
}

/** Encrypts a text for a public key: ECIES with X25519, HKDF-SHA-256 and AES-256-GCM. */
export function sealFor(text: string, publicKey: string): Envelope {
  const sender = createRecipient();
  return { from: sender.publicKey, sealed: seal(text, sharedKey(sender, publicKey)) };
}

/** Returns the text, or undefined if the envelope is for another recipient. */
export const openEnvelope = ({ from, sealed }: Envelope, recipient: Recipient): string | undefined =>
  unseal(sealed, sharedKey(recipient, from));

function sharedKey(own: Recipient, other: string): string {
  const publicKey = createPublicKey({ key: Buffer.from(other, 'base64'), type: 'spki', format: 'der' });
  const secret = diffieHellman({ privateKey: own.privateKey, publicKey });
  const salt = [own.publicKey, other].sort().join();
  return Buffer.from(hkdfSync('sha256', secret, salt, 'keelson rotation', KEY_BYTES)).toString('hex');
}
