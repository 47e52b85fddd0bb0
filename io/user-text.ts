/** Turns the bytes that a user saved or sent into text. No other file chooses an encoding. */

/** Decoded text, or a phrase with the cause and remedy of a failure. The phrase never includes the content. */
export type UserText = { readonly text: string } | { readonly fault: string };

/** The encodings that a byte-order mark declares. All other text is UTF-8, as for kubectl. */
const MARKED: Readonly<Record<string, string>> = { '255,254': 'UTF-16LE', '254,255': 'UTF-16BE' };

/** Decodes UTF-8, or UTF-16 that begins with a byte-order mark. */
export function decodeText(bytes: Uint8Array): UserText {
  const encoding = MARKED[bytes.subarray(0, 2).join()] ?? 'UTF-8';
  try {
    return { text: new TextDecoder(encoding, { fatal: true }).decode(bytes) };
  } catch {
    return { fault: `the text is not valid ${encoding}` };
  }
}

/**
 * Decodes a file, whose lines then end with "\n". They begin with no byte-order mark, although joined files have one
 * in each part, which kubectl accepts in a stream of YAML documents.
 */
export function userText(bytes: Uint8Array): UserText {
  const read = decodeText(bytes);
  if ('fault' in read) return { fault: `${read.fault}: save it as UTF-8` };
  if (read.text.includes('\0'))
    return { fault: 'the text has a zero byte, as UTF-16 without a byte-order mark does: save it as UTF-8' };
  return { text: read.text.replace(/\r\n?/g, '\n').replace(/^\uFEFF/gm, '') };
}

/** Returns a PEM file for the readers of its blocks. Those are ASCII, and the bytes between them may be anything. */
export const pemText = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
