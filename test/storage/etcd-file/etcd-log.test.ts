import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { crc32c } from '../../../base/crc32c.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import { entriesBehind } from '../../../storage/etcd-file/etcd-log.ts';
import { temporaryDirectory } from './kit.ts';

/** Logs as etcd writes them, made by hand; test/conformance/import.test.ts reads real ones. */

let folder: { readonly path: string; remove(): Promise<void> };
before(async () => {
  folder = await temporaryDirectory();
});
after(() => folder?.remove());

const varint = (value: number): readonly number[] =>
  value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(Math.floor(value / 0x80))];
const field = (number: number, value: number | Buffer): Buffer =>
  typeof value === 'number'
    ? Buffer.from([...varint(number * 8), ...varint(value)])
    : Buffer.concat([Buffer.from([...varint(number * 8 + 2), ...varint(value.length)]), value]);

const PUT = field(4, field(1, Buffer.from('key')));
const PUBLISH = Buffer.concat([field(1, 7), field(2, Buffer.from('PUT')), field(3, Buffer.from('/0/members'))]);

/** A file of the log: a checksum, then entries; `type` 1 is a change of members. */
function file(
  crc: number,
  entries: readonly { index: number; data: Buffer; type?: number }[],
): { bytes: Buffer; crc: number } {
  const frames: Buffer[] = [];
  let sum = crc;
  const push = (type: number, data?: Buffer): void => {
    if (data !== undefined) sum = crc32c(data, sum);
    const record = Buffer.concat([field(1, type), field(2, sum), ...(data === undefined ? [] : [field(3, data)])]);
    const padding = (8 - (record.length % 8)) % 8;
    const length = Buffer.alloc(8);
    length.writeUIntLE(record.length, 0, 6);
    if (padding > 0) length.writeUInt8(0x80 | padding, 7);
    frames.push(length, record, Buffer.alloc(padding));
  };
  push(4);
  for (const { index, data, type = 0 } of entries)
    push(2, Buffer.concat([field(1, type), field(2, 1), field(3, index), field(4, data)]));
  return { bytes: Buffer.concat([...frames, Buffer.alloc(512)]), crc: sum };
}

async function log(name: string, ...files: readonly (readonly [number, Buffer])[]): Promise<string> {
  const dir = join(folder.path, name);
  await mkdir(dir);
  for (const [i, [first, bytes]] of files.entries()) {
    const hex = (number: number): string => number.toString(16).padStart(16, '0');
    await writeFile(join(dir, `${hex(i)}-${hex(first)}.wal`), bytes);
  }
  return dir;
}

test('entries after an index, across several files, each with its changes', async () => {
  const first = file(
    0,
    [1, 2, 3].map((index) => ({ index, data: PUT })),
  );
  const second = file(first.crc, [
    { index: 4, data: PUT },
    { index: 5, data: PUT },
    { index: 6, data: PUT },
    { index: 5, data: Buffer.alloc(0) }, // a new leader overwrites 5 and 6
    { index: 6, data: PUBLISH },
    { index: 7, data: Buffer.from('members'), type: 1 },
    { index: 8, data: field(8, field(1, 60)) },
  ]);
  const dir = await log('two', [0, first.bytes], [4, second.bytes]);
  const shown = async (applied: number): Promise<string> =>
    (await entriesBehind(nodeDisk, dir, applied))
      .map(({ index, isChange }) => `${index}${isChange ? '!' : ''}`)
      .join(' ');
  assert.equal(await shown(8), '');
  assert.equal(await shown(3), '4! 5 6 7 8!');
  assert.equal(await shown(1), '2! 3! 4! 5 6 7 8!');
});

test('a torn log, and a missing one', async () => {
  const { bytes } = file(0, [{ index: 1, data: PUT }]);
  const flipped = Buffer.from(bytes);
  flipped[40] = (flipped[40] ?? 0) ^ 1;
  for (const [name, content] of [
    ['flipped', flipped],
    ['cut', bytes.subarray(0, 40)],
  ] as const) {
    const dir = await log(name, [0, content]);
    await assert.rejects(entriesBehind(nodeDisk, dir, 0), {
      code: 'CORRUPT',
      message: /the record at byte \d+ is torn or damaged/,
    });
  }
  await assert.rejects(entriesBehind(nodeDisk, await log('none'), 0), { code: 'UNSUPPORTED' });
});
