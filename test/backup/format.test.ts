import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { brotliDecompressSync } from 'node:zlib';
import { ArchiveError } from '../../backup/archive-error.ts';
import { type Codec, INLINE_CODEC, THREADED_CODEC } from '../../backup/format/codec.ts';
import { type Address, ARCHIVE_FORMAT, newSecret, seal, unseal } from '../../backup/format/envelope.ts';
import { type ArchiveKey, archiveKey, parseKeyFile } from '../../backup/format/keys.ts';
import { parseTime } from '../../backup/parse-time.ts';
import { crc32 } from '../../base/crc32.ts';
import { Prng } from '../../base/prng.ts';

const ADDRESS = { name: '00000001/log/x', owner: '0123456789abcdef' };
const CHUNKS = ['first secret', '', 'last'];
const [KEY, OTHER] = [archiveKey(Buffer.alloc(32, 1)), archiveKey(Buffer.alloc(32, 2))];

async function sealed(key: ArchiveKey | undefined, codec?: Codec, texts = CHUNKS): Promise<Buffer> {
  const pieces: Uint8Array[] = [];
  const chunks = texts.map((text) => Buffer.from(text));
  for await (const group of seal(ADDRESS, chunks, { secret: newSecret(key, new Prng(1)), codec }))
    pieces.push(...group);
  return Buffer.concat(pieces);
}

async function opened(pieces: readonly Buffer[], keys: readonly ArchiveKey[], address: Address = ADDRESS) {
  const chunks: string[] = [];
  for await (const chunk of unseal(address, Readable.from(pieces), { keys, codec: THREADED_CODEC }))
    chunks.push(chunk.toString());
  return chunks;
}

for (const keys of [[], [KEY]]) {
  const kind = keys.length === 0 ? 'a plain object' : 'an encrypted object';

  test(`${kind} opens from pieces of any size`, async () => {
    const object = await sealed(keys[0]);
    assert.equal(object.includes('secret'), keys.length === 0);
    for (const size of [1, 3, 7, 64, 1000]) {
      const count = Math.ceil(object.length / size);
      const pieces = Array.from({ length: count }, (_, i) => object.subarray(i * size, (i + 1) * size));
      assert.deepEqual(await opened(pieces, keys), CHUNKS);
    }
  });

  test(`${kind} is rejected after any change, truncation, extension or move`, async () => {
    const object = await sealed(keys[0], INLINE_CODEC);
    for (let at = 0; at < object.length; at++) {
      const changed = Buffer.from(object);
      changed.writeUInt8(object.readUInt8(at) ^ (1 << (at % 8)), at);
      await assert.rejects(opened([changed], keys), ArchiveError, `a change at ${at}`);
      await assert.rejects(opened([object.subarray(0, at)], keys), /00000001\/log\/x is truncated/);
    }
    await assert.rejects(opened([object, Buffer.of(0)], keys), /data after its end/);
    await assert.rejects(opened([object], keys, { ...ADDRESS, name: 'other' }), /was renamed/);
    await assert.rejects(opened([object], keys, { ...ADDRESS, owner: 'f'.repeat(16) }), /is foreign/);
  });
}

test('compression precedes encryption, and a chunk that does not decompress is damage', async () => {
  const texts = ['a Pod '.repeat(100_000), new Prng(1).bytes(50_000).join(), ''];
  const object = await sealed(KEY, THREADED_CODEC, texts);
  assert.ok(object.length < texts.join('').length / 5);
  assert.deepEqual(await opened([object], [KEY]), texts);
  const garbling: Codec = { ...INLINE_CODEC, compress: async () => Buffer.from('not Brotli') };
  await assert.rejects(opened([await sealed(undefined, garbling)], []), { code: 'DAMAGED' });
});

test('a large chunk that hardly compresses is stored, as Brotli that every release reads', async () => {
  const bytes = Buffer.from(new Prng(1).bytes(2 ** 20 + 1).map((byte, i) => (i % 2 === 0 ? byte : byte & 0x7f)));
  for (const length of [2 ** 16, 2 ** 16 + 1, 2 ** 20, 2 ** 20 + 1])
    for (const codec of [INLINE_CODEC, THREADED_CODEC]) {
      const chunk = bytes.subarray(0, length);
      const stream = await codec.compress(chunk);
      assert.equal(stream.length === length + 5, length > 2 ** 16);
      assert.ok(brotliDecompressSync(stream).equals(chunk));
      assert.ok((await codec.decompress(stream)).equals(chunk));
      await assert.rejects(codec.decompress(stream.subarray(0, -1)));
    }
});

test('any listed key decrypts, and an encrypted archive accepts no plain object', async () => {
  assert.deepEqual(await opened([await sealed(KEY)], [OTHER, KEY]), CHUNKS);
  await assert.rejects(opened([await sealed(KEY)], [OTHER]), /a key that is not in the key file/);
  await assert.rejects(opened([await sealed(KEY)], []), /give --backup-key-file/);
  await assert.rejects(opened([await sealed(undefined)], [KEY]), /is not encrypted/);
});

test('a later format asks for an upgrade', async () => {
  const object = await sealed(undefined);
  object.writeUInt16LE(ARCHIVE_FORMAT + 1, 8);
  object.writeUInt32LE(crc32(object.subarray(0, 60)), 60);
  await assert.rejects(opened([object], []), { code: 'NEWER' });
});

test('key files in common text encodings yield the same key', () => {
  const secret = Buffer.alloc(32, 0xfb);
  const text = secret.toString('base64');
  const files = [
    secret,
    Buffer.from(`${text}\n`),
    Buffer.from(`\ufeff# the key\r\n\r\n ${text} \r\n`),
    Buffer.from(`\ufeff${text}\r\n`, 'utf16le'),
    Buffer.from(secret.toString('base64url')),
    Buffer.from(secret.toString('hex').toUpperCase()),
  ];
  for (const file of files) assert.deepEqual(parseKeyFile(file), { keys: [archiveKey(secret)] });
  for (const bad of ['', 'hunter2', 'a'.repeat(32), `${text}\nhunter2`]) {
    const parsed = parseKeyFile(Buffer.from(bad));
    assert.ok('fault' in parsed && !parsed.fault.includes('hunter2'), bad);
  }
});

test('times in common input formats', () => {
  const nowMs = Date.parse('2026-03-01T12:00:00Z');
  const cases: readonly (readonly [string, string | undefined])[] = [
    ['2026-03-01T10:30:00Z', '2026-03-01T10:30:00Z'],
    ['2026-03-01t10:30:00.123456789z', '2026-03-01T10:30:00.123Z'],
    [' 2026-03-01 10:30:00+02:00 ', '2026-03-01T08:30:00Z'],
    ['2026-03-01 10:30:00 -0500 EST', '2026-03-01T15:30:00Z'],
    ['2026-03-01 9:30 UTC', '2026-03-01T09:30:00Z'],
    ['2026-03-01 10:30', '2026-03-01T10:30:00'],
    ['2026-03-01', '2026-03-01T00:00:00'],
    ['10m ago', '2026-03-01T11:50:00Z'],
    ['1h30m ago', '2026-03-01T10:30:00Z'],
    ['2 Days  3 hours ago', '2026-02-27T09:00:00Z'],
    ['an hour ago', '2026-03-01T11:00:00Z'],
    ['1 hour and 5 minutes ago', '2026-03-01T10:55:00Z'],
    ['-10m', '2026-03-01T11:50:00Z'],
    ['now', '2026-03-01T12:00:00Z'],
    ['2026/3/1 2:30 PM', '2026-03-01T14:30:00'],
    ['2026-03-01 12:05am', '2026-03-01T00:05:00'],
    ['Sun, 01 Mar 2026 10:30:00 +0100', '2026-03-01T09:30:00Z'],
    ['Sun Mar  1 10:30:00 UTC 2026', '2026-03-01T10:30:00Z'],
    ['1 Foo 2026', undefined],
    ['2026-03-01 14:30pm', undefined],
    ['@1772366400', '2026-03-01T12:00:00Z'],
    ...['', '10m', 'ago', '10 ago', '5 parsecs ago', '2026-02-30', '2026-03-01 24:61', '03/01/2026', '1'].map(
      (text) => [text, undefined] as const,
    ),
  ];
  for (const [text, time] of cases) assert.equal(parseTime(text, nowMs), time && Date.parse(time), text);
  const localNoonMs = Date.parse('2026-03-01T12:00');
  assert.equal(parseTime('9:15', localNoonMs), Date.parse('2026-03-01T09:15'));
  assert.equal(parseTime('Yesterday at 23:00', localNoonMs), Date.parse('2026-02-28T23:00'));
});
