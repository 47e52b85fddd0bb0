import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cp, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { RocksDatabase } from '@harperfast/rocksdb-js';
import { DiskError } from '../../../io/interfaces.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import type { KeyOrder } from '../../../storage/backend/backend.ts';
import { openRocksBackend, rocksStore } from '../../../storage/backend/rocks.ts';
import { BackendDirectory } from '../../../storage/snapshots/backend-directory.ts';
import { setAside } from '../../../storage/snapshots/damaged-backend.ts';
import { backendSuite, key, put, text } from './suite.ts';

backendSuite({
  name: 'rocks',
  make: async () => {
    const directory = await temporaryDirectory();
    let backend = await openRocksBackend(nodeDisk, join(directory, 'db'));
    const reopen = async () => {
      await backend.close();
      backend = await openRocksBackend(nodeDisk, join(directory, 'db'));
      return backend;
    };
    const cleanUp = async () => {
      await backend.close();
      await rm(directory, { recursive: true });
    };
    return { backend, reopen, cleanUp };
  },
});

test('a database that ordered its keyspaces in another way is not opened as if it were empty', async () => {
  const directory = await temporaryDirectory();
  const key1 = Uint8Array.of(0, 0, 1);
  /** Writes a revision and another row. The earlier orders have one column family, and differ in the first byte. */
  const write = async (path: string, order: KeyOrder): Promise<void> => {
    if (order === 'revisionsApart') {
      const backend = await openRocksBackend(nodeDisk, path);
      await backend.write([
        put('meta', 'applied', '7'),
        { op: 'put', space: 'revision', key: key1, value: key('kept') },
      ]);
      return backend.close();
    }
    const older = new RocksDatabase(path, { keyEncoding: 'binary', encoding: false }).open();
    older.putSync(Buffer.concat([Buffer.from(order === 'mixed' ? 'r' : 'R'), key1]), Buffer.from('kept'));
    older.putSync(Buffer.from('mapplied'), Buffer.from('7'));
    older.close();
  };
  for (const [order, other] of [
    ['revisionsApart', 'revisionsFirst'],
    ['revisionsApart', 'mixed'],
    ['revisionsFirst', 'revisionsApart'],
    ['revisionsFirst', 'mixed'],
    ['mixed', 'revisionsApart'],
    ['mixed', 'revisionsFirst'],
  ] as const) {
    const path = join(directory, `${order}-${other}`);
    await write(path, order);
    const isRefused = (error: unknown): boolean => error instanceof DiskError && error.code === 'CORRUPT';
    for (let i = 0; i < 2; i++) await assert.rejects(openRocksBackend(nodeDisk, path, other), isRefused);
    const again = await openRocksBackend(nodeDisk, path, order);
    assert.equal(text(await again.get('revision', key1)), 'kept');
    await again.close();
  }
  await rm(directory, { recursive: true });
});

test('back-to-back scans yield to other work', async () => {
  const directory = await temporaryDirectory();
  const backend = await openRocksBackend(nodeDisk, join(directory, 'db'));
  await backend.write([{ op: 'put', space: 'revision', key: key('a'), value: key('1') }]);
  const view = backend.view();
  let turns = 0;
  const timer = setInterval(() => turns++, 1);
  for (const startMs = performance.now(); performance.now() - startMs < 50; )
    await view.scan('revision', { limit: 1, maxBytes: 1 });
  clearInterval(timer);
  assert.ok(turns > 0);
  await view.close();
  await backend.close();
  await rm(directory, { recursive: true });
});

test('data that an earlier version left in the log of its database is recovered', async () => {
  const directory = await temporaryDirectory();
  const [left, killed] = ['left', 'killed'].map((name) => join(directory, name)) as [string, string];
  const older = new RocksDatabase(left, { keyEncoding: 'binary', encoding: false, pessimistic: true }).open();
  const total = 600;
  // The first byte is that of revisions.
  for (let i = 0; i < total; i++) older.putSync(Buffer.from(`R${String(i).padStart(4, '0')}`), Buffer.alloc(200, i));
  await cp(left, killed, { recursive: true }); // closing leaves no log
  older.close();
  for (let i = 0; i < 2; i++) {
    const backend = await openRocksBackend(nodeDisk, killed, 'revisionsFirst');
    const view = backend.view();
    const rows = await view.scan('revision', { limit: 2 * total, maxBytes: 1e9 });
    assert.deepEqual([rows.length, text(rows.at(-1)?.key)], [total, '0599']);
    await view.close();
    await backend.close();
  }
  await rm(directory, { recursive: true });
});

test('data that was written once is not rewritten by later writes', async () => {
  const directory = await temporaryDirectory();
  const store = rocksStore(nodeDisk, { writeBufferBytes: 128 * 1024 });
  const path = join(directory, 'db');
  const backend = await store.open(path);
  const files = new Set<string>();
  const largeFiles = async (): Promise<readonly string[]> => {
    const names = await readdir(path);
    const sizes = await Promise.all(names.map((name) => stat(join(path, name)).catch(() => undefined)));
    return names.filter((name, i) => name.endsWith('.sst') && (sizes[i]?.size ?? 0) > 30_000);
  };
  for (let i = 0; i < 400; i++) {
    // As members write: a pack of revisions, and the applied index.
    const pack = randomBytes(30_000);
    await backend.write([
      { op: 'put', space: 'revision', key: key(String(i).padStart(4, '0')), value: pack },
      { op: 'put', space: 'meta', key: key('applied'), value: key(String(i)) },
    ]);
    if (i % 20 === 0) for (const name of await largeFiles()) files.add(name);
  }
  await backend.close();
  const left = new Set(await readdir(path));
  assert.ok(files.size > 20, 'many memtables were written out');
  assert.deepEqual(
    [...files].filter((name) => !left.has(name)),
    [],
  );
  await rm(directory, { recursive: true });
});

test('a key longer than the binding supports is found, read from and deleted', async () => {
  const directory = await temporaryDirectory();
  const backend = await openRocksBackend(nodeDisk, join(directory, 'db'));
  const names = [4000, 5000, 70_000].map((length) => `user ${'x'.repeat(length)}`);
  await backend.write(names.map((name) => put('auth', name, String(name.length))));
  const found = await backend.getMany('auth', [...names, 'user'].map(key));
  assert.deepEqual(found.map(text), [...names.map(({ length }) => String(length)), undefined]);
  const view = backend.view();
  const rows = await view.scan('auth', { from: key(names[1] ?? ''), limit: 10, maxBytes: 1e9 });
  assert.deepEqual(
    rows.map((row) => text(row.key)),
    names.slice(1),
  );
  await view.close();
  await backend.write(names.map((name) => ({ op: 'delete', space: 'auth', key: key(name) })));
  assert.deepEqual((await backend.getMany('auth', names.map(key))).map(text), [undefined, undefined, undefined]);
  await backend.close();
  await rm(directory, { recursive: true });
});

test('an open database is locked; one that cannot be created reports its path', async () => {
  const directory = await temporaryDirectory();
  const backend = await openRocksBackend(nodeDisk, join(directory, 'db'));
  const failsWith = (code: string) => (error: unknown) =>
    error instanceof DiskError && error.code === code && error.path.startsWith(directory);
  await assert.rejects(openRocksBackend(nodeDisk, join(directory, 'db')), failsWith('LOCKED'));
  await assert.rejects(openRocksBackend(nodeDisk, join(directory, 'no', 'such', 'db')), failsWith('NOT_FOUND'));
  await backend.close();
  await rm(directory, { recursive: true });
});

test('a process killed while it writes loses no synced write, and no batch is partial or missing before another', {
  timeout: 20_000,
}, async () => {
  const directory = await temporaryDirectory();
  let from = 1;
  for (const lifeMs of [150, 60, 250]) {
    const synced = await writeUntilKilled(join(directory, 'db'), from, lifeMs);
    const backend = await openRocksBackend(nodeDisk, join(directory, 'db'));
    const newest = Number(text(await backend.get('meta', key('n'))) ?? 0);
    assert.ok(newest >= synced, `${synced} was synced, ${newest} is there`);
    const names = Array.from({ length: newest }, (_, i) => key(String(i + 1)));
    const values = await backend.getMany('revision', names);
    assert.ok(values.every((value) => value?.length === 500));
    assert.equal(await backend.get('revision', key(String(newest + 1))), undefined);
    await backend.close();
    from = newest + 1;
  }
  assert.ok(from > 10, 'something was written');
  await rm(directory, { recursive: true });
});

/** Runs writer.ts for `lifeMs` after its first sync; resolves with the last write that it knew to be synced. */
async function writeUntilKilled(path: string, from: number, lifeMs: number): Promise<number> {
  const child = fork(fileURLToPath(new URL('./writer.js', import.meta.url)), [path, String(from)], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  let synced = from - 1;
  child.on('message', (n) => (synced = Number(n)));
  await once(child, 'message');
  setTimeout(() => child.kill('SIGKILL'), lifeMs);
  await once(child, 'close');
  return synced;
}

function temporaryDirectory(): Promise<string> {
  return mkdtemp(join(tmpdir(), 'keelson-rocks-'));
}

test('a database whose damage a compaction has also hit can be replaced in the same process', async () => {
  const directory = await temporaryDirectory();
  const store = rocksStore(nodeDisk);
  const open = (): Promise<BackendDirectory> => BackendDirectory.open(nodeDisk, directory, store);
  await (await open()).close();
  const path = join(directory, '1');
  const backend = await store.open(path);
  for (let i = 0; i < 200; i++)
    await backend.write([
      { op: 'put', space: 'revision', key: Uint8Array.of(0, 0, i), value: Buffer.alloc(900, i) },
      { op: 'put', space: 'meta', key: key('n'), value: key(String(i)) },
    ]);
  await backend.close();
  const [table = ''] = (await readdir(path)).filter((name) => name.endsWith('.sst'));
  const bytes = await readFile(join(path, table));
  const at = bytes.length >> 1;
  bytes[at] = (bytes[at] ?? 0) ^ 0x10;
  await writeFile(join(path, table), bytes);
  const damaged = await store.open(path);
  const view = damaged.view();
  await assert.rejects(view.scan('revision', { limit: 1000, maxBytes: 1e9 }), DiskError);
  await view.close(); // the compaction begins
  await delay(100);
  await damaged.close().catch((error: DiskError) => assert.equal(error.code, 'CORRUPT'));
  await setAside(nodeDisk, directory, store);
  const next = await open();
  await next.backend.write([{ op: 'put', space: 'meta', key: key('n'), value: key('new') }], { sync: true });
  assert.equal(text(await next.backend.get('meta', key('n'))), 'new');
  await next.close();
  await setAside(nodeDisk, directory, store);
  assert.deepEqual(await readdir(directory), ['CURRENT', 'damaged-2'], 'only the newest copy stays');
  await rm(directory, { recursive: true });
});

test('a missing table file is reported as damage', async () => {
  const directory = await temporaryDirectory();
  const path = join(directory, 'db');
  const backend = await openRocksBackend(nodeDisk, path);
  await backend.write([{ op: 'put', space: 'revision', key: key('a'), value: Buffer.alloc(100_000) }]);
  await backend.close();
  for (const name of await readdir(path)) if (name.endsWith('.sst')) await rm(join(path, name));
  await assert.rejects(openRocksBackend(nodeDisk, path), { code: 'CORRUPT' });
  await rm(directory, { recursive: true });
});

test('a corrupt byte anywhere in a table file is reported as damage by the call that reads it', async () => {
  const directory = await temporaryDirectory();
  const store = rocksStore(nodeDisk);
  const path = join(directory, 'db');
  const backend = await store.open(path);
  for (let i = 0; i < 100; i++)
    await backend.write([{ op: 'put', space: 'revision', key: Uint8Array.of(0, 0, i), value: key('v'.repeat(20)) }]);
  await backend.sync();
  await backend.close();
  const [table = ''] = (await readdir(path)).filter((name) => name.endsWith('.sst'));
  const whole = await readFile(join(path, table));
  const outcomes: string[] = [];
  for (let at = 0; at < whole.length; at += Math.ceil(whole.length / 25)) {
    const rotten = Buffer.from(whole);
    rotten[at] = (rotten[at] ?? 0) ^ 0x10;
    const copy = join(directory, `rotten-${at}`);
    await cp(path, copy, { recursive: true });
    await writeFile(join(copy, table), rotten);
    outcomes.push(await readAll(copy));
  }
  assert.deepEqual([...new Set(outcomes)], ['CORRUPT']);
  await rm(directory, { recursive: true });

  /** Returns the code of the first call that fails; any error other than a DiskError fails the test. */
  async function readAll(at: string): Promise<string> {
    let opened: Awaited<ReturnType<typeof store.open>> | undefined;
    try {
      opened = await store.open(at);
      const view = opened.view();
      const rows = await view.scan('revision', { limit: 1000, maxBytes: 1e6 });
      await view.close();
      assert.equal(rows.length, 100);
      assert.equal(text(await opened.get('revision', Uint8Array.of(0, 0, 99))), 'v'.repeat(20));
      return 'whole';
    } catch (error) {
      assert.ok(error instanceof DiskError, String(error));
      return error.code;
    } finally {
      // A compaction that hit the damage also fails the last flush.
      await opened?.close().catch((error: DiskError) => assert.equal(error.code, 'CORRUPT'));
    }
  }
});
