import { type KeyObject, sign } from 'node:crypto';
import { Tag } from '../../base/der.ts';
import type { Random } from '../../base/random.ts';
import { pem } from '../../pki/certificate.ts';
import { bitString, der, objectIdentifier, sequence } from '../../pki/der.ts';

export interface Keys {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

/** Returns a correctly signed request with these encoded parts, however malformed they are. */
export function signRequest(keys: Keys, subject: Buffer, attributes: Buffer = der(Tag.EXPLICIT_0)): Buffer {
  const key = keys.publicKey.export({ type: 'spki', format: 'der' });
  const info = sequence(der(Tag.INTEGER, Buffer.of(0)), subject, key, attributes);
  const algorithm = sequence(objectIdentifier('1.2.840.10045.4.3.2'));
  const signature = bitString(sign('sha256', info, keys.privateKey));
  return Buffer.from(pem('CERTIFICATE REQUEST', sequence(info, algorithm, signature)));
}

/** Organization, common name, unit, country, Kubernetes' UID, and an organization with a padded last number. */
const TYPES = ['55040a', '55040a', '550403', '55040b', '550406', '2b0601040183c25302', '5504800a'];
const TEXTS = [
  'system:masters',
  'a\nO=system:masters',
  'a+O=b',
  'system:masters\0',
  '\ufeffsystem:masters',
  ' é😀 ',
  '',
];

/** Returns a node's request with further attributes and names, some of them in encodings that only BER allows. */
export function mutateRequest(keys: Keys, random: Random): Buffer {
  const element = (tag: number, ...parts: readonly Buffer[]): Buffer =>
    random.chance(0.03) ? random.pick(MUTATIONS)(tag, Buffer.concat(parts), random) : der(tag, ...parts);
  const id = (hex: string): Buffer => element(Tag.OBJECT_IDENTIFIER, Buffer.from(hex, 'hex'));
  const attribute = (type: string, text: string): Buffer => {
    const [tag, encode] = random.chance(0.7) ? STRINGS[0] : random.pick(STRINGS);
    return element(Tag.SEQUENCE, id(type), element(tag, encode(text)));
  };
  const some = (create: () => Buffer): Buffer[] => Array.from({ length: random.between(0, 2) }, create);
  const subject = element(
    Tag.SEQUENCE,
    element(Tag.SET, attribute('55040a', 'system:nodes')),
    element(Tag.SET, attribute('550403', 'system:node:a')),
    ...some(() => element(Tag.SET, ...some(() => attribute(random.pick(TYPES), random.pick(TEXTS))))),
  );
  const names = some(() => element(random.pick([0x81, 0x82, 0x86, 0x87, 0x88, 0xa2]), Buffer.from('a.io')));
  const extension = element(Tag.SEQUENCE, id('551d11'), element(Tag.OCTET_STRING, element(Tag.SEQUENCE, ...names)));
  const wanted = element(Tag.SEQUENCE, id('2a864886f70d01090e'), element(Tag.SET, element(Tag.SEQUENCE, extension)));
  return signRequest(keys, subject, element(Tag.EXPLICIT_0, ...(names.length > 0 ? [wanted] : [])));
}

const UNIVERSAL_STRING = 0x1c;
const STRINGS = [
  [Tag.UTF8_STRING, (text: string) => Buffer.from(text)],
  [Tag.PRINTABLE_STRING, (text: string) => Buffer.from(text)],
  [Tag.T61_STRING, (text: string) => Buffer.from(text, 'latin1')],
  [Tag.BMP_STRING, (text: string) => Buffer.from(text, 'utf16le').swap16()],
  [UNIVERSAL_STRING, (text: string) => Buffer.from([...Buffer.from(text)].flatMap((byte) => [0, 0, 0, byte]))],
] as const;

const CONSTRUCTED = 0x20;
const MUTATIONS: readonly ((tag: number, content: Buffer, random: Random) => Buffer)[] = [
  (tag, content) => Buffer.concat([Buffer.of(tag | 0x1f), der(tag & 0x1f, content)]), // a tag of two bytes
  (tag, content) => Buffer.of(tag, 0x83, 0, content.length >> 8, content.length, ...content), // a padded length
  (tag, content) => Buffer.of(tag | CONSTRUCTED, 0x80, ...content, 0, 0), // an indefinite length
  (tag, content) => der(tag | CONSTRUCTED, der(Tag.OCTET_STRING, content)), // a string in pieces
  (tag, content) => Buffer.concat([der(tag, content), der(tag, content)]),
  (tag, content) => der(tag, content.subarray(1)),
  (_, content, random) => der(random.between(0, 255), content),
  (tag, content, random) =>
    der(
      tag,
      content.map((byte) => (random.chance(0.1) ? random.between(0, 255) : byte)),
    ),
];
