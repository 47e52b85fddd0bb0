import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, MemberId, Term } from '../../../base/brand.ts';
import { Prng } from '../../../base/prng.ts';
import { SimDisk } from '../../../chaos/sim/disk.ts';
import type { Disk } from '../../../io/interfaces.ts';
import type { SnapshotMeta } from '../../../raft/types.ts';
import type { Backend, BackendOp } from '../../../storage/backend/backend.ts';
import { KEYSPACES } from '../../../storage/backend/keyspaces.ts';
import { MemoryBackends } from '../../../storage/backend/memory.ts';
import { BackendDirectory } from '../../../storage/snapshots/backend-directory.ts';
import { removeStaleSnapshots } from '../../../storage/snapshots/files.ts';
import type { IncomingBackend } from '../../../storage/snapshots/incoming-backend.ts';
import { SnapshotSink, type SnapshotTarget } from '../../../storage/snapshots/sink.ts';
import { SnapshotError } from '../../../storage/snapshots/snapshot-error.ts';
import { SnapshotSource } from '../../../storage/snapshots/source.ts';

const SNAPSHOTS = '/data/snap';
const DATABASE = '/data/db';
const CLUSTER = 0xfeedn;

function metaAt(index: number): SnapshotMeta {
  const voters = [1n, 2n, 0xffffffffffffffffn] as MemberId[];
  const conf = { voters, votersOutgoing: [], learners: [4n as MemberId], learnersNext: [], autoLeave: true };
  return { index: index as Index, term: 3 as Term, conf };
}

function rowsOf(count: number, sizeBytes: number): BackendOp[] {
  const value = new Uint8Array(Buffer.alloc(sizeBytes, 'v'));
  const rows = Array.from(
    { length: count },
    (_, i): BackendOp => ({ op: 'put', space: 'revision', key: Buffer.from(`key-${i}`), value }),
  );
  return [...rows, { op: 'put', space: 'meta', key: Buffer.from('applied'), value: Buffer.from('9') }];
}

async function backendWith(ops: readonly BackendOp[]): Promise<Backend> {
  const backend = await new MemoryBackends().open('/db');
  await backend.write(ops);
  return backend;
}

async function sourceOf(ops: readonly BackendOp[], index = 9): Promise<SnapshotSource> {
  const view = (await backendWith(ops)).view();
  return new SnapshotSource(view, { clusterId: CLUSTER, meta: metaAt(index) });
}

/** All of it. */
async function bytesOf(source: SnapshotSource): Promise<Uint8Array> {
  return (await source.read(0, 1e9)).data;
}

/** Keeps rows in memory. */
class Rows implements SnapshotTarget {
  count = 0;
  isAbandoned = false;

  async write(rows: readonly BackendOp[]): Promise<void> {
    this.count += rows.length;
  }

  async abandon(): Promise<void> {
    this.isAbandoned = true;
  }
}

function sinkFor(clusterId = CLUSTER): { readonly sink: SnapshotSink<Rows>; readonly targets: Rows[] } {
  const targets: Rows[] = [];
  const begin = async (): Promise<Rows> => targets[targets.push(new Rows()) - 1] as Rows;
  return { sink: new SnapshotSink({ clusterId, begin }), targets };
}

function loadInto(directory: BackendDirectory): SnapshotSink<IncomingBackend> {
  return new SnapshotSink({ clusterId: CLUSTER, begin: () => directory.beginIncoming() });
}

async function transfer(
  source: SnapshotSource,
  sink: SnapshotSink<SnapshotTarget>,
  chunkBytes: number,
  damage?: (data: Uint8Array, offset: number) => void,
): Promise<void> {
  for (let offset = 0; ; ) {
    const { data, done } = await source.read(offset, chunkBytes);
    damage?.(data, offset);
    await sink.write({ meta: source.meta, offset, data });
    offset += data.length;
    if (done) return;
  }
}

async function contentOf(backend: Backend): Promise<string[]> {
  const view = backend.view();
  const rows: string[] = [];
  for (const space of KEYSPACES) {
    for (const row of await view.scan(space, { limit: 1e6, maxBytes: 1e9 }))
      rows.push(`${space} ${Buffer.from(row.key)} ${row.value.length}`);
  }
  await view.close();
  return rows;
}

const hasCode = (code: string) => (error: unknown) => error instanceof SnapshotError && error.code === code;

for (const [rows, sizeBytes, chunkBytes] of [
  [0, 0, 10],
  [1, 0, 7],
  [2000, 100, 65_536],
  [5, 1_500_000, 1_000_000],
] as const) {
  test(`${rows} rows of ${sizeBytes} bytes arrive whole in chunks of ${chunkBytes}`, async () => {
    const ops = rowsOf(rows, sizeBytes);
    const source = await sourceOf(ops);
    const disk = new SimDisk({ prng: new Prng(2) });
    const directory = await BackendDirectory.open(disk, DATABASE, new MemoryBackends());
    await directory.backend.write([{ op: 'put', space: 'auth', key: Buffer.from('old'), value: Buffer.from('old') }]);
    const sink = loadInto(directory);
    await transfer(source, sink, chunkBytes);
    const { meta, rows: count, target } = await sink.finish();
    assert.deepEqual(meta, metaAt(9));
    assert.equal(count, rows + 1);
    assert.deepEqual(await contentOf(await directory.install(target)), await contentOf(await backendWith(ops)));
  });
}

test('a chunk may be read again at any offset, by several followers', async () => {
  const source = await sourceOf(rowsOf(5000, 50));
  const all = await bytesOf(source);
  for (const offset of [0, 1, 777, 65_535, 65_536, 100_000, all.length - 1]) {
    const { data } = await source.read(offset, 70_000);
    assert.deepEqual(data, all.subarray(offset, offset + 70_000));
  }
  assert.deepEqual(await source.read(all.length - 5, 100).then(({ data, done }) => [data.length, done]), [5, true]);
  assert.deepEqual(await source.read(all.length, 100).then(({ data, done }) => [data.length, done]), [0, true]);
});

test('reads at any offsets return the same bytes, whatever is written meanwhile', async () => {
  const rows = rowsOf(900, 10_000);
  const all = await bytesOf(await sourceOf(rows));
  const backend = await backendWith(rows);
  const source = new SnapshotSource(backend.view(), { clusterId: CLUSTER, meta: metaAt(9) });
  await backend.write([{ op: 'delete', space: 'revision', key: Buffer.from('key-5') }]);
  const prng = new Prng(1);
  for (let i = 0; i < 60; i++) {
    const [offset, maxBytes] = [prng.between(0, all.length), prng.pick([1, 70_000, 2_500_000])];
    const { data, done } = await source.read(offset, maxBytes);
    assert.ok(Buffer.from(data).equals(all.subarray(offset, offset + maxBytes)), `${maxBytes} bytes at ${offset}`);
    assert.equal(done, offset + maxBytes >= all.length);
  }
});

test('chunks must be contiguous; offset 0 starts over', async () => {
  const source = await sourceOf(rowsOf(50, 50));
  const { sink, targets } = sinkFor();
  const { data } = await source.read(0, 100);
  await assert.rejects(sink.finish(), hasCode('OUT_OF_ORDER'));
  await assert.rejects(sink.write({ meta: source.meta, offset: 100, data }), hasCode('OUT_OF_ORDER'));
  await sink.write({ meta: source.meta, offset: 0, data });
  assert.equal(sink.nextOffset, 100);
  await assert.rejects(sink.write({ meta: source.meta, offset: 50, data }), hasCode('OUT_OF_ORDER'));
  await assert.rejects(sink.write({ meta: metaAt(10), offset: 100, data }), hasCode('OUT_OF_ORDER'));
  await transfer(source, sink, 333);
  assert.equal((await sink.finish()).rows, 51);
  assert.deepEqual(
    targets.map(({ count, isAbandoned }) => [count, isAbandoned]),
    [
      [0, true],
      [51, false],
    ],
  );
});

test('a changed byte, a missing end, another cluster or another index is rejected, and the received data is removed', async () => {
  const source = await sourceOf(rowsOf(300, 40));
  const all = await bytesOf(source);
  const prng = new Prng(5);
  const refusal = async (
    clusterId: bigint,
    chunks: readonly Uint8Array[],
    meta = source.meta,
  ): Promise<string | undefined> => {
    const { sink, targets } = sinkFor(clusterId);
    try {
      for (const data of chunks) await sink.write({ meta, offset: sink.nextOffset, data });
      await sink.finish();
      return undefined;
    } catch (error) {
      assert.ok(error instanceof SnapshotError);
      assert.deepEqual(
        targets.map(({ isAbandoned }) => isAbandoned),
        [true],
      );
      return error.code;
    }
  };
  const chunksOf = (bytes: Uint8Array): Uint8Array[] =>
    Array.from({ length: Math.ceil(bytes.length / 4096) }, (_, i) => bytes.subarray(4096 * i, 4096 * (i + 1)));
  assert.equal(await refusal(CLUSTER, chunksOf(all)), undefined);
  for (let i = 0; i < 150; i++) {
    const damaged = Uint8Array.from(all);
    const at = prng.between(0, all.length - 1);
    damaged[at] = (damaged[at] as number) ^ (1 << prng.between(0, 7));
    assert.match((await refusal(CLUSTER, chunksOf(damaged))) ?? 'none', /CORRUPT|FORMAT|WRONG_CLUSTER/, `byte ${at}`);
  }
  for (const end of [10, 100, all.length - 1])
    assert.equal(await refusal(CLUSTER, chunksOf(all.subarray(0, end))), 'CORRUPT');
  assert.equal(await refusal(CLUSTER, [all, new Uint8Array(1)]), 'CORRUPT');
  assert.equal(await refusal(7n, chunksOf(all)), 'WRONG_CLUSTER');
  assert.equal(await refusal(CLUSTER, chunksOf(all), metaAt(10)), 'CORRUPT');
});

test('snapshots that a process has left behind are removed', async () => {
  const disk = new SimDisk({ prng: new Prng(1) });
  await removeStaleSnapshots(disk, SNAPSHOTS);
  await disk.makeDirectory(SNAPSHOTS);
  const path = `${SNAPSHOTS}/0000000000000005-0000000000000003.snap`;
  for (const name of [path, `${path}.part`, `${SNAPSHOTS}/incoming.part`, `${SNAPSHOTS}/notes.txt`])
    await disk.writeFileAtomically(name, Buffer.from('x'));
  await removeStaleSnapshots(disk, SNAPSHOTS);
  assert.deepEqual(await disk.list(SNAPSHOTS), ['notes.txt']);
});

test('a crash at any step of an installation leaves the whole old state or the whole new one', async () => {
  const source = await sourceOf(rowsOf(40, 20));
  const outcomes = new Set<string>();
  for (let step = 0, isDone = false; !isDone; step++) {
    const prng = new Prng(step);
    let left = Number.POSITIVE_INFINITY;
    const stores = new MemoryBackends({ pause: async () => tick() });
    const disk = new SimDisk({ prng, pause: async () => tick() });
    const tick = (): void => {
      if (left-- > 0) return;
      left = Number.POSITIVE_INFINITY;
      disk.crash();
      stores.crash(prng);
    };
    const { directory, received } = await readyToInstall(disk.mount(), stores, source);
    left = step;
    isDone = await directory.install(received).then(
      () => true,
      () => false,
    );
    left = Number.POSITIVE_INFINITY;
    disk.crash();
    stores.crash(prng);
    const again = await BackendDirectory.open(disk.mount(), DATABASE, stores);
    const content = await contentOf(again.backend);
    assert.ok(content.length === 41 || (content.length === 1 && !isDone), `step ${step}: ${content.length} rows`);
    outcomes.add(content.length === 41 ? 'new' : 'old');
  }
  assert.deepEqual([...outcomes].sort(), ['new', 'old']);
});

test('a process killed at any step of an installation, its successor, then the power cut: the state stays what the successor saw', async () => {
  const source = await sourceOf(rowsOf(40, 20));
  for (let step = 0, isDone = false; !isDone; step++) {
    const stores = new MemoryBackends({ pause: async () => tick() });
    const disk = new SimDisk({ prng: new Prng(step), pause: async () => tick() });
    let left = Number.POSITIVE_INFINITY;
    const tick = (): void => {
      if (left-- > 0) return;
      left = Number.POSITIVE_INFINITY;
      disk.kill();
      stores.crash();
    };
    const { directory, received } = await readyToInstall(disk.mount(), stores, source);
    left = step;
    isDone = await directory.install(received).then(
      () => true,
      () => false,
    );
    left = Number.POSITIVE_INFINITY;
    disk.kill();
    stores.crash();
    const seen = await contentOf((await BackendDirectory.open(disk.mount(), DATABASE, stores)).backend);
    disk.crash('none');
    stores.crash();
    const again = await BackendDirectory.open(disk.mount(), DATABASE, stores);
    assert.deepEqual(await contentOf(again.backend), seen, `step ${step}`);
  }
});

test('a directory that is closed during an installation leaves no backend open, and accepts no other snapshot', async () => {
  const [disk, stores] = [new SimDisk({ prng: new Prng(1) }), new MemoryBackends()];
  const source = await sourceOf(rowsOf(20, 30));
  const { directory, received } = await readyToInstall(disk, stores, source);
  const installed = directory.install(received);
  await directory.close();
  await installed;
  const again = await readyToInstall(disk, stores, source);
  assert.equal((await contentOf(again.directory.backend)).length, 21);
  await again.directory.close();
  await assert.rejects(again.directory.install(again.received), { code: 'CLOSED' });
  await again.received.abandon();
  await BackendDirectory.open(disk, DATABASE, stores);
});

async function readyToInstall(disk: Disk, stores: MemoryBackends, source: SnapshotSource) {
  const directory = await BackendDirectory.open(disk, DATABASE, stores);
  await directory.backend.write([{ op: 'put', space: 'meta', key: Buffer.from('applied'), value: Buffer.from('1') }], {
    sync: true,
  });
  const sink = loadInto(directory);
  await transfer(source, sink, 500);
  return { directory, received: (await sink.finish()).target };
}
