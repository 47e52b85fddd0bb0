import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingPemText, pemBlocks } from '../../base/pem.ts';
import { pemText, userText } from '../../io/user-text.ts';

const LINES = 'a: jürgen\nb: 2\n';
const utf16be = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();

const READ: readonly (readonly [string, Buffer])[] = [
  ['UTF-8', Buffer.from(LINES)],
  ['a byte-order mark', Buffer.from(`\uFEFF${LINES}`)],
  ['files joined by cat, each with a mark', Buffer.from('\uFEFFa: jürgen\n\uFEFFb: 2\n')],
  ['lines of Windows', Buffer.from(LINES.replaceAll('\n', '\r\n'))],
  ['lines of an old Mac', Buffer.from(LINES.replaceAll('\n', '\r'))],
  ['UTF-16 of Notepad', Buffer.from(`\uFEFF${LINES}`, 'utf16le')],
  ['UTF-16, big endian', utf16be(`\uFEFF${LINES}`)],
];
for (const [name, bytes] of READ) test(`read: ${name}`, () => assert.deepEqual(userText(bytes), { text: LINES }));

const REFUSED: readonly (readonly [string, Buffer, RegExp])[] = [
  ['a code page', Buffer.from(LINES, 'latin1'), /^the text is not valid UTF-8: save it as UTF-8$/],
  ['a cut character', Buffer.from('a: ü').subarray(0, 4), /not valid UTF-8/],
  ['half a character', Buffer.from([0xfe, 0xff, 0x61]), /not valid UTF-16BE/],
  ['half a pair', Buffer.from('\uFEFFa\n\ud800b', 'utf16le'), /not valid UTF-16LE/],
  ['UTF-16 without a mark', Buffer.from('a: 1\n', 'utf16le'), /zero byte, as UTF-16 without a byte-order mark/],
  ['UTF-32', Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), /zero byte.*: save it as UTF-8$/],
];
for (const [name, bytes, why] of REFUSED)
  test(`rejected: ${name}`, () => {
    const read = userText(bytes);
    assert.match('fault' in read ? read.fault : '', why);
  });

test('PEM blocks are found between comments in any encoding, indented or not', () => {
  const bytes = Buffer.from('subject=jürgen\r\n  -----BEGIN X-----\r\n  QUJD \r\n  -----END X-----\r\n', 'latin1');
  assert.deepEqual(pemBlocks(pemText(bytes)), [{ label: 'X', pem: '-----BEGIN X-----\nQUJD\n-----END X-----\n' }]);
});

test('a file without PEM blocks gets its cause', () => {
  for (const [bytes, why] of [
    [Buffer.from('\uFEFF-----BEGIN X-----\n', 'utf16le'), /it is UTF-16/],
    [Buffer.from([0x30, 0x82, 1, 0]), /it is DER/],
  ] as const)
    assert.match(missingPemText(pemText(bytes), 'certificate'), why);
});
