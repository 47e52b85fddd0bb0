import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8Bytes, utf8Text } from '../../../base/bytes.ts';
import { Prng } from '../../../base/prng.ts';
import { SimDisk } from '../../../chaos/sim/disk.ts';
import type { BackendStore, BackendView } from '../../../storage/backend/backend.ts';
import { checkedStore } from '../../../storage/backend/checked.ts';
import { KEYSPACES } from '../../../storage/backend/keyspaces.ts';
import { MemoryBackends } from '../../../storage/backend/memory.ts';
import { packedStore } from '../../../storage/backend/packed.ts';
import { BackendDirectory, type BackendDirectoryOptions } from '../../../storage/snapshots/backend-directory.ts';
import { readBackend } from '../../../storage/snapshots/conversion.ts';

const DIR = '/backend';
/** The contents of `CURRENT` in the directory formats 1 to 4, and how each stores its rows. */
const EARLIER: Readonly<Record<string, (store: BackendStore) => BackendStore>> = {
  '1\n': (store) => store,
  '1 checked\n': (store) => checkedStore(store, assert.ifError),
  '1 ordered\n': (store) => checkedStore(store, assert.ifError),
  '1 packed\n': (store) => packedStore(store, assert.ifError),
};
/** The revisions need three scans. */
const ROWS = KEYSPACES.flatMap((space) =>
  Array.from({ length: space === 'revision' ? 5 : 1 }, (_, i) => ({
    op: 'put' as const,
    space,
    key: utf8Bytes(`${space}${i}`),
    value: new Uint8Array(space === 'revision' ? 140_000 : 10).fill(i),
  })),
);
const EXPECTED = ROWS.map(({ key, value }) => `${utf8Text(key)} ${value.length} ${value.at(-1)}`);

/** A machine with a backend of an earlier form. It fails before the operation that `failAt` counts down to. */
class Machine {
  readonly disk: SimDisk;
  readonly stores = new MemoryBackends({ pause: async () => this.#tick() });
  failAt = Number.POSITIVE_INFINITY;
  failure: 'kill' | 'power cut' = 'power cut';
  readonly #prng: Prng;

  constructor(seed: number) {
    this.#prng = new Prng(seed);
    this.disk = new SimDisk({ prng: this.#prng, pause: async () => this.#tick() });
  }

  static async with(pointer: string, seed = 1): Promise<Machine> {
    const machine = new Machine(seed);
    await machine.disk.makeDirectory(DIR);
    await machine.disk.syncDirectory('/');
    await machine.disk.writeFileAtomically(`${DIR}/CURRENT`, utf8Bytes(pointer));
    const backend = await (EARLIER[pointer] ?? assert.fail())(machine.stores).open(`${DIR}/1`);
    await backend.write(ROWS, { sync: true });
    await backend.close();
    return machine;
  }

  async open(options?: BackendDirectoryOptions): Promise<void> {
    await (await BackendDirectory.open(this.disk.mount(), DIR, this.stores, options)).close();
  }

  /** Returns `CURRENT`, after asserting that the backend that it names has every row. */
  async assertWhole(): Promise<string> {
    assert.deepEqual(await readBackend({ disk: this.disk.mount(), dir: DIR, store: this.stores }, rowsIn), EXPECTED);
    return utf8Text(await this.disk.readFile(`${DIR}/CURRENT`));
  }

  async assertRemoved(number: number): Promise<void> {
    const backend = await this.stores.open(`${DIR}/${number}`);
    assert.equal((await backend.size()).totalBytes, 0);
    await backend.close();
  }

  fail(): void {
    this.failAt = Number.POSITIVE_INFINITY;
    if (this.failure === 'kill') this.disk.kill();
    else this.disk.crash();
    this.stores.crash(this.#prng);
  }

  #tick(): void {
    if (this.failAt-- <= 0) this.fail();
  }
}

async function rowsIn(view: BackendView): Promise<readonly string[]> {
  const rows = await Promise.all(KEYSPACES.map((space) => view.scan(space, { limit: 100, maxBytes: 1e9 })));
  return rows.flat().map(({ key, value }) => `${utf8Text(key)} ${value.length} ${value.at(-1)}`);
}

for (const [i, pointer] of Object.keys(EARLIER).entries()) {
  const format = i + 1;

  test(`format ${format}: a failure at any step, and a power cut in the next start, lose no row`, async () => {
    const outcomes = new Set<string>();
    for (let step = 0, isDone = false; !isDone; step++)
      for (const failure of ['kill', 'power cut'] as const) {
        const machine = await Machine.with(pointer, step);
        Object.assign(machine, { failAt: step, failure });
        isDone = await machine.open().then(
          () => true,
          () => false,
        );
        machine.fail();
        Object.assign(machine, { failAt: step % 12, failure: 'power cut' });
        await machine.open().catch(() => undefined);
        machine.fail();
        outcomes.add(await machine.assertWhole());
        await machine.open();
        assert.equal(await machine.assertWhole(), '2 apart\n');
        await machine.assertRemoved(1);
      }
    assert.deepEqual([...outcomes].sort(), [pointer, '2 apart\n']);
  });

  test(`format ${format}: without space, the error names how much it needs, and that much is enough`, async () => {
    const machine = await Machine.with(pointer);
    const needs = `from format ${format} to 5 needs 18 MB of free space`;
    await assert.rejects(machine.open({ freeBytes: async () => 17e6 }), {
      code: 'NO_SPACE',
      message: new RegExp(`${needs}, and the disk has 17 MB\\. Nothing was changed`),
    });
    machine.stores.fail('NO_SPACE');
    await assert.rejects(machine.open(), new RegExp(`${needs}, and the disk filled up during the copy`));
    assert.equal(await machine.assertWhole(), pointer);
    await machine.assertRemoved(2);
    machine.stores.fail(undefined);
    await machine.open({ freeBytes: async () => 18e6 });
    assert.equal(await machine.assertWhole(), '2 apart\n');
  });
}

test('a damaged row is not converted', async () => {
  const machine = await Machine.with('1 checked\n');
  assert.ok(machine.stores.rot(new Prng(1), () => true));
  await assert.rejects(machine.open(), { code: 'CORRUPT' });
  assert.equal(utf8Text(await machine.disk.readFile(`${DIR}/CURRENT`)), '1 checked\n');
  await machine.assertRemoved(2);
});
