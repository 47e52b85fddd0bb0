import { byteString, compareBytes, utf8Bytes, utf8Text } from './bytes.ts';

/**
 * Decoded text, or a phrase with the line, cause and remedy of a decoding failure. The phrase never includes the
 * content.
 */
export type UserText = { readonly text: string } | { readonly fault: string };

const ADVICE = 'save it as UTF-8';

/**
 * Decodes a file that a user saved: UTF-8 or UTF-16, with or without a byte-order mark. The result has no byte-order
 * marks and uses "\n" line endings. Other encodings are never guessed, because they map the same byte to different
 * letters.
 */
export function userText(bytes: Uint8Array): UserText {
  const [first = -1, second = -1] = bytes;
  const startsWith = (...mark: readonly number[]): boolean => mark.every((byte, at) => bytes[at] === byte);
  if (startsWith(0xff, 0xfe, 0, 0) || startsWith(0, 0, 0xfe, 0xff)) return { fault: `the file is UTF-32: ${ADVICE}` };
  // Without a byte-order mark, the zero byte of a leading ASCII character identifies UTF-16. Source: YAML 1.2, §5.2.
  if (startsWith(0xff, 0xfe) || (first > 0 && second === 0)) return utf16Text(bytes, 0);
  if (startsWith(0xfe, 0xff) || (first === 0 && second > 0)) return utf16Text(bytes, 1);
  const text = utf8Text(bytes);
  const again = utf8Bytes(text);
  if (compareBytes(again, bytes) !== 0) {
    const at = bytes.findIndex((byte, index) => byte !== again[index]);
    const byte = bytes[at]?.toString(16).padStart(2, '0');
    const line = lineOf(byteString(bytes), at);
    return { fault: `line ${line} is not UTF-8 (byte 0x${byte}; an older code page of Windows?): ${ADVICE}` };
  }
  const zero = text.indexOf('\0');
  if (zero >= 0) return { fault: `line ${lineOf(text, zero)} has a zero byte: this is not a text file` };
  return { text: plain(text) };
}

/**
 * Decodes a PEM file. Tools write comments around the blocks in any encoding, so undecodable input is read as latin1.
 */
export function pemText(bytes: Uint8Array): string {
  const read = userText(bytes);
  return 'text' in read ? read.text : plain(byteString(bytes));
}

/** Decodes UTF-16. `bigEndian` is 1 if the high byte of each code unit comes first. */
function utf16Text(bytes: Uint8Array, bigEndian: 0 | 1): UserText {
  if (bytes.length % 2 !== 0) return { fault: `the file is UTF-16 and ends within a character: ${ADVICE}` };
  let text = '';
  for (let at = 0; at < bytes.length; at += 2)
    text += String.fromCharCode((bytes[at + bigEndian] ?? 0) + 256 * (bytes[at + 1 - bigEndian] ?? 0));
  const wrong = text.search(/\0|\p{Surrogate}/u);
  if (wrong >= 0) return { fault: `line ${lineOf(text, wrong)} is not UTF-16: ${ADVICE}` };
  return { text: plain(text) };
}

/**
 * Normalizes line endings and removes byte-order marks, which concatenated files have mid-text, and a final DOS Ctrl-Z.
 */
function plain(text: string): string {
  const lines = text.replace(/\r\n?/g, '\n').replace(/^\uFEFF+/gm, '');
  return lines.endsWith('\u001a') ? lines.slice(0, -1) : lines;
}

const lineOf = (text: string, at: number): number => text.slice(0, at).split(/\r\n?|\n/).length;
