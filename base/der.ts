/** Reads the structure of ASN.1 data in DER. Source: ITU-T X.690. */

/** Malformed DER. The message is the one that Go's encoding/asn1 gives clients for truncated data. */
export class DerError extends Error {
  override readonly name = 'DerError';
  constructor() {
    super('asn1: syntax error: data truncated');
  }
}

/** One element. `content` and `whole` are views of the input. */
export interface DerElement {
  readonly tag: number;
  readonly content: Uint8Array;
  readonly whole: Uint8Array;
}

const MAX_LENGTH_BYTES = 4;

/** Returns the element that begins at `start`. Errors: DerError. */
export function derElement(bytes: Uint8Array, start = 0): DerElement {
  const [tag, first] = [bytes[start], bytes[start + 1]];
  // 0x80 is an indefinite length, which DER forbids.
  if (tag === undefined || first === undefined || first === 0x80) throw new DerError();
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
