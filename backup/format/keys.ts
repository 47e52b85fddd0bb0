import { hkdfSync } from 'node:crypto';
import { userText } from '../../io/user-text.ts';

export const KEY_BYTES = 32;

/** A key of an encrypted archive. `id` (8 bytes) identifies it in headers and reveals nothing about it. */
export interface ArchiveKey {
  readonly id: Buffer;
  readonly secret: Uint8Array;
}

export function archiveKey(secret: Uint8Array): ArchiveKey {
  return { id: Buffer.from(hkdfSync('sha256', secret, '', 'keelson archive key id', 8)), secret };
}

/**
 * Parses a key file: one key of 32 bytes per line, in base64 or hexadecimal, or exactly 32 raw bytes. The first key
 * encrypts, and all of them decrypt. A fault never quotes the file.
 */
export function parseKeyFile(bytes: Uint8Array): { readonly keys: readonly ArchiveKey[] } | { readonly fault: string } {
  // 32 printable characters are a password or half a key, not 32 random bytes.
  if (bytes.length === KEY_BYTES && bytes.some((byte) => byte > 0x7e)) return { keys: [archiveKey(bytes)] };
  const read = userText(bytes);
  if ('fault' in read) return read;
  const keys: ArchiveKey[] = [];
  for (const [i, line] of read.text.split('\n').entries()) {
    const text = line.trim();
    if (text === '' || text.startsWith('#')) continue;
    if (/^[0-9a-f]{64}$/i.test(text)) keys.push(archiveKey(Buffer.from(text, 'hex')));
    else if (/^[\w+/-]{43}=?$/.test(text)) keys.push(archiveKey(Buffer.from(text, 'base64')));
    else return { fault: `line ${i + 1} is not 32 bytes in base64 or hexadecimal; ${ADVICE}` };
  }
  return keys.length > 0 ? { keys } : { fault: `the file has no key; ${ADVICE}` };
}

const ADVICE = 'create a key with `openssl rand -base64 32`';
