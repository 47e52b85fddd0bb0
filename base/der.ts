/**
 * Reads the structure of ASN.1 data in DER that an operator provided or a trusted CA signed. Clients' data is read by
 * pki/strict-der.ts. Source: ITU-T X.690.
 */

/** Malformed or unsupported ASN.1 data. */
export class DerError extends Error {
  override readonly name = 'DerError';
  constructor(message = 'asn1: syntax error: data truncated') {
    super(message);
  }
}

/** The first bytes of the elements that X.509 uses. */
export const Tag = {
  BOOLEAN: 0x01,
  INTEGER: 0x02,
  BIT_STRING: 0x03,
  OCTET_STRING: 0x04,
  OBJECT_IDENTIFIER: 0x06,
  UTF8_STRING: 0x0c,
  NUMERIC_STRING: 0x12,
  PRINTABLE_STRING: 0x13,
  T61_STRING: 0x14,
  IA5_STRING: 0x16,
  UTC_TIME: 0x17,
  GENERALIZED_TIME: 0x18,
  BMP_STRING: 0x1e,
  SEQUENCE: 0x30,
  SET: 0x31,
  EXPLICIT_0: 0xa0,
} as const;

/** One element. `content` and `whole` are views of the input. */
export interface DerElement {
  readonly tag: number;
  readonly content: Uint8Array;
  readonly whole: Uint8Array;
}

const MAX_LENGTH_BYTES = 4;

/** Returns the element that begins at `start`. Errors: DerError. */
export function derElement(bytes: Uint8Array, start = 0): DerElement {
  const tag = bytes[start];
  const first = bytes[start + 1];
  // 0x80 is an indefinite length, which DER forbids.
  if (tag === undefined || first === undefined || first === 0x80) throw new DerError();
  if ((tag & 0x1f) === 0x1f) throw new DerError('asn1: structure error: tag of more than one byte');
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
  if (lengthBytes > MAX_LENGTH_BYTES) throw new DerError();
  const from = start + 2 + lengthBytes;
  const length = lengthBytes === 0 ? first : bytes.subarray(start + 2, from).reduce((sum, byte) => sum * 256 + byte, 0);
  if (from + length > bytes.length) throw new DerError();
  return { tag, content: bytes.subarray(from, from + length), whole: bytes.subarray(start, from + length) };
}

/** Returns the elements inside a constructed element. Errors: DerError. */
export function derChildren({ content }: DerElement): readonly DerElement[] {
  const children: DerElement[] = [];
  for (let at = 0; at < content.length; ) {
    const child = derElement(content, at);
    children.push(child);
    at += child.whole.length;
  }
  return children;
}
