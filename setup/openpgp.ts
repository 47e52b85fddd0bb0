/** Reads when an OpenPGP key expires. It verifies nothing, which is the package manager's job. Source: RFC 4880. */

import { hash } from 'node:crypto';
import { pemSections } from '../base/pem.ts';

/** A primary key. Its `id`, the fingerprint, stays when its life is extended. */
export interface PublicKey {
  readonly id: string;
  readonly expiresMs: number;
}

interface Packet {
  readonly tag: number;
  readonly body: Buffer;
}

const TAGS = { signature: 2, publicKey: 6, subkey: 14 } as const;
const SUBPACKETS = { creation: 2, keyLife: 9 } as const;
/** The types of the signatures that certify a key's names. */
const CERTIFICATIONS = [0x10, 0x11, 0x12, 0x13];

/** Returns the first key in an armored text, or undefined unless that is well-formed and of version 4. */
export function readKey(text: string): PublicKey | undefined {
  const armored = pemSections(text).find(({ label }) => label === 'PGP PUBLIC KEY BLOCK')?.content ?? '';
  // Headers have a colon, and the checksum begins with `=`.
  const bytes = Buffer.from(armored.replace(/^(?:.*:.*|=.*)$/gm, ''), 'base64');
  try {
    const [key, ...rest] = packetsIn(bytes);
    if (key?.tag !== TAGS.publicKey || key.body[0] !== 4) return undefined;
    const prefix = Buffer.from([0x99, key.body.length >> 8, key.body.length & 0xff]);
    const fingerprint = hash('sha1', Buffer.concat([prefix, key.body]), 'buffer');
    const end = rest.findIndex(({ tag }) => tag === TAGS.publicKey || tag === TAGS.subkey);
    const newest = (end < 0 ? rest : rest.slice(0, end))
      .filter(({ tag, body }) => tag === TAGS.signature && body[0] === 4 && CERTIFICATIONS.includes(body.readUInt8(1)))
      // A signature names its issuer by the end of the fingerprint. Only the key's own ones set its life.
      .filter(({ body }) => body.includes(fingerprint.subarray(-8)))
      .map(({ body }) => timesIn(body))
      .sort((a, b) => a.creation - b.creation)
      .at(-1);
    const expiresMs = newest?.keyLife ? (key.body.readUInt32BE(1) + newest.keyLife) * 1000 : Number.POSITIVE_INFINITY;
    return { id: fingerprint.toString('hex'), expiresMs };
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

function* packetsIn(bytes: Buffer): Iterable<Packet> {
  for (let at = 0; at < bytes.length; ) {
    const head = bytes.readUInt8(at++);
    const isOld = (head & 0x40) === 0;
    const width = 1 << (head & 3);
    const [length, start] = isOld ? [bytes.readUIntBE(at, width), at + width] : lengthAt(bytes, at);
    yield { tag: isOld ? (head >> 2) & 0x0f : head & 0x3f, body: bytes.subarray(start, start + length) };
    at = start + length;
  }
}

/** Returns the times in a signature's hashed subpackets, in seconds. */
function timesIn(signature: Buffer): Record<keyof typeof SUBPACKETS, number> {
  const times = { creation: 0, keyLife: 0 };
  for (let at = 6; at < 6 + signature.readUInt16BE(4); ) {
    const [length, start] = lengthAt(signature, at);
    for (const name of ['creation', 'keyLife'] as const)
      if ((signature.readUInt8(start) & 0x7f) === SUBPACKETS[name]) times[name] = signature.readUInt32BE(start + 1);
    at = start + length;
  }
  return times;
}

function lengthAt(bytes: Buffer, at: number): readonly [length: number, start: number] {
  const first = bytes.readUInt8(at);
  if (first < 192) return [first, at + 1];
  if (first < 255) return [((first - 192) << 8) + bytes.readUInt8(at + 1) + 192, at + 2];
  return [bytes.readUInt32BE(at + 1), at + 5];
}
