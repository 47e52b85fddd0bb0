import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pemBlocks } from '../../base/pem.ts';
import { pemText, userText } from '../../base/user-text.ts';

const LINES = 'a: jürgen\nb: 2\n';
const utf16be = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();

const READ: readonly (readonly [string, Buffer])[] = [
  ['UTF-8', Buffer.from(LINES)],
  ['a byte-order mark', Buffer.from(`\uFEFF${LINES}`)],
  ['files joined by cat, each with a mark', Buffer.from('\uFEFFa: jürgen\n\uFEFFb: 2\n')],
  ['lines of Windows', Buffer.from(LINES.replaceAll('\n', '\r\n'))],
  ['lines of an old Mac', Buffer.from(LINES.replaceAll('\n', '\r'))],
  ['Ctrl-Z at the end', Buffer.from(`${LINES}\u001a`)],
  ['UTF-16 of Notepad', Buffer.from(`\uFEFF${LINES}`, 'utf16le')],
  ['UTF-16, big endian', utf16be(`\uFEFF${LINES}`)],
  ['UTF-16 without a mark', Buffer.from(LINES, 'utf16le')],
  ['UTF-16, big endian, without a mark', utf16be(LINES)],
];
for (const [name, bytes] of READ) test(`read: ${name}`, () => assert.deepEqual(userText(bytes), { text: LINES }));

const REFUSED: readonly (readonly [string, Buffer, RegExp])[] = [
  [
    'a code page',
    Buffer.from('a: 1\r\nb: jürgen\r\n', 'latin1'),
    /^line 2 is not UTF-8 \(byte 0xfc; .*\): save it as UTF-8$/,
  ],
  ['a cut character', Buffer.from('a: ü').subarray(0, 4), /^line 1 is not UTF-8 \(byte 0xc3/],
  ['UTF-32', Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), /^the file is UTF-32/],
  ['half a character', Buffer.from([0xff, 0xfe, 0x61]), /ends within a character/],
  ['half a pair', Buffer.from('a\n\ud800b', 'utf16le'), /^line 2 is not UTF-16/],
  ['binary', Buffer.from('ab\n\0c'), /^line 2 has a zero byte: this is not a text file$/],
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
