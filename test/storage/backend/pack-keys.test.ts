import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { compareBytes, hexOf, keyBehind } from '../../../base/bytes.ts';
import { Prng } from '../../../base/prng.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import type { BackendOp } from '../../../storage/backend/backend.ts';
import { BACKEND_LIMITS } from '../../../storage/backend/limits.ts';
import { LookupQueue } from '../../../storage/backend/lookup-queue.ts';
import { MemoryBackends } from '../../../storage/backend/memory.ts';
import { PackKeys } from '../../../storage/backend/pack-keys.ts';
import { packedStore } from '../../../storage/backend/packed.ts';
import { openRocksBackend } from '../../../storage/backend/rocks.ts';
import { encodeRevisionKey } from '../../../storage/mvcc/revision-key.ts';

const keyOf = (main: number): Uint8Array => encodeRevisionKey(main, 0, false);
const rowOf = (main: number): BackendOp => ({
  op: 'put',
  space: 'revision',
  key: keyOf(main),
  value: new Uint8Array(3000).fill(main),
});
const mains = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

test('the keys of packs behave like a sorted set, also after they are saved and loaded', () => {
  const prng = new Prng(1);
  const random = (): Uint8Array =>
    encodeRevisionKey(prng.between(0, 1500) * 2 ** prng.pick([0, 40]), prng.between(0, 1), prng.chance(0.2));
  const keys = new PackKeys();
  const model = new Map<string, Uint8Array>();
  for (let round = 0; round < 12; round++) {
    for (let i = 0; i < 1500; i++) {
      const key = round < 8 ? random() : (model.values().next().value ?? random());
      const adds = round < 8 && prng.chance(0.8);
      if (adds) keys.add({ key, rows: [{ key, value: new Uint8Array(5) }] });
      else keys.delete(key);
      if (adds) model.set(hexOf(key), key);
      else model.delete(hexOf(key));
    }
    if (round % 3 === 2) keys.load(keys.save());
    const sorted = [...model.values()].sort(compareBytes);
    for (const key of Array.from({ length: 50 }, random)) {
      const [actual, expected] = [keys.ceiling(key), sorted.find((each) => compareBytes(each, key) >= 0)];
      assert.equal(actual && hexOf(actual), expected && hexOf(expected));
      const rest = sorted.filter((each) => compareBytes(each, key) > 0);
      const tombstones = rest.filter((each) => each.length === 17).length;
      assert.deepEqual(keys.sizeOf(keyBehind(key), keyOf(2 ** 52)), {
        valueBytes: 5 * (rest.length - tombstones),
        tombstoneBytes: 22 * tombstones,
      });
    }
    assert.equal(
      keys.totalBytes,
      sorted.reduce((sum, key) => sum + (key.length === 17 ? 22 : 5), 0),
    );
  }
});

test('rows are found without a seek if their packs are known, and with one if they are not', async (t) => {
  const stores = new MemoryBackends();
  const inner = await stores.open('/db');
  const backend = await packedStore(
    { open: async () => inner, remove: assert.fail, rename: assert.fail },
    assert.ifError,
  ).open('/db');
  await backend.write(mains(1, 40).map(rowOf));
  const stale = backend.packKeys.save();
  await backend.write([2, 4, 9].map((main) => ({ op: 'delete', space: 'revision', key: keyOf(main) })));
  const seeks = t.mock.method(inner, 'view').mock;
  const wanted = [30, 1, 3, 10, 39, 3];
  const seeksOfRead = async (): Promise<number> => {
    seeks.resetCalls();
    assert.deepEqual(
      (await backend.getMany('revision', wanted.map(keyOf))).map((value) => value?.[0]),
      wanted,
    );
    return seeks.callCount();
  };
  assert.equal(await seeksOfRead(), 0);
  for (const hints of [stale, new Uint8Array(0)]) {
    backend.packKeys.load(hints);
    assert.deepEqual([await seeksOfRead(), await seeksOfRead()], [1, 0]);
  }
  assert.deepEqual(await backend.getMany('revision', [keyOf(4), keyOf(77)]), [undefined, undefined]);
});

test('lookups use few threads, and a small one does not wait for a whole list', async () => {
  const counts = { running: 0, most: 0, done: 0 };
  const queue = new LookupQueue(async (keys) => {
    counts.most = Math.max(counts.most, ++counts.running);
    await new Promise(setImmediate);
    counts.running--;
    counts.done += keys.length;
    return keys;
  });
  const keys = mains(0, 2000).map((i) => Buffer.from(String(i)));
  const list = queue.get(keys);
  assert.deepEqual(
    await Promise.all(keys.slice(0, 5).map((key) => queue.get([key]))),
    keys.slice(0, 5).map((key) => [key]),
  );
  assert.ok(counts.done < 500);
  assert.deepEqual(await list, keys);
  assert.ok(counts.most > 1 && counts.most <= BACKEND_LIMITS.maxLookupThreads);
});

test("RocksDB's extents are its groups of overlapping table files", async (t) => {
  const dir = await mkdtemp(`${tmpdir()}/keelson-extents-`);
  const backend = await openRocksBackend(nodeDisk, `${dir}/1`);
  t.after(() => backend.close().then(() => rm(dir, { recursive: true })));
  const ends = (): readonly string[] => backend.extents().map(({ last }) => hexOf(last));
  assert.deepEqual(ends(), []);
  for (const rows of [mains(1, 10), mains(10, 20)]) await backend.write(rows.map(rowOf), { sync: true });
  assert.deepEqual(ends(), [9, 19].map(keyOf).map(hexOf));
  await backend.write([5, 12].map(rowOf), { sync: true });
  assert.deepEqual(ends(), [hexOf(keyOf(19))]);
  assert.equal(backend.extents()[0]?.hasGarbage, true);
  await backend.reclaim({});
  assert.equal(backend.extents()[0]?.hasGarbage, false);
});
