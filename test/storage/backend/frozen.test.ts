import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { DiskError } from '../../../io/interfaces.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import type { Backend, BackendOp, FrozenView } from '../../../storage/backend/backend.ts';
import { freeze, streamOf } from '../../../storage/backend/frozen.ts';
import { BACKEND_LIMITS } from '../../../storage/backend/limits.ts';
import { packedStore } from '../../../storage/backend/packed.ts';
import { rocksStore } from '../../../storage/backend/rocks.ts';
import type { RocksOptions } from '../../../storage/backend/rocks-database.ts';
import { COUNTER, PROBE } from './frozen-reader.ts';
import { key, text } from './suite.ts';

/** Opens a database with 100 revisions. Unless `options` differ, it is frozen for another thread. */
async function filled(t: TestContext, options: RocksOptions = { leastThreadedBytes: 0 }) {
  const directory = await mkdtemp(join(tmpdir(), 'keelson-frozen-'));
  const path = join(directory, 'db');
  const damage: DiskError[] = [];
  const store = packedStore(rocksStore(nodeDisk, options), (error) => damage.push(error));
  const backend = await store.open(path);
  t.after(async () => {
    await backend.close();
    await rm(directory, { recursive: true });
  });
  for (let i = 1; i <= 100; i++) await backend.write(batch(i));
  return { backend, store, path, damage, checkpoints: () => readdir(join(path, 'frozen')) };
}

/** Returns revision `i`, and a row of the other column family that counts the revisions. */
function batch(i: number): readonly BackendOp[] {
  return [
    { op: 'put', space: 'revision', key: key(String(i).padStart(8, '0')), value: randomBytes(3000) },
    { op: 'put', space: 'meta', key: key('count'), value: key(String(i)) },
  ];
}

async function countOf(view: FrozenView): Promise<number> {
  let count = 0;
  for await (const rows of streamOf(view, COUNTER, 7)) count += rows;
  return count;
}

async function isUnread(backend: Backend): Promise<boolean> {
  return Promise.race([backend.unread().then(() => true), new Promise<boolean>((done) => setImmediate(done, false))]);
}

test('a view that is frozen during writes has one state, and is read on a nicer thread', async (t) => {
  const { backend, checkpoints } = await filled(t);
  let isWriting = true;
  const writing = (async () => {
    for (let i = 101; isWriting; i++) await backend.write(batch(i));
  })();
  const views = [await freeze(backend), await freeze(backend), await freeze(backend)];
  isWriting = false;
  await writing;
  const niceness = process.platform === 'linux' ? Math.min(19, getPriority() + 5) : getPriority();
  assert.deepEqual(await views[0]?.start(PROBE, undefined)('describe'), { isMainThread: false, niceness });
  for (const view of views) {
    const [row] = await view.scan('meta', { limit: 1, maxBytes: 1 });
    assert.equal(await countOf(view), Number(text(row?.value)));
    assert.equal(await isUnread(backend), false);
    await view.close();
  }
  assert.equal(await isUnread(backend), true);
  assert.deepEqual(await checkpoints(), []);
});

test('the event loop turns while a consumer is slower than the thread', async (t) => {
  const view = await freeze((await filled(t)).backend);
  let [sinceTurn, most] = [0, 0];
  for await (const _ of streamOf(view, COUNTER, 1)) {
    if (sinceTurn++ === 0) setImmediate(() => (sinceTurn = 0));
    most = Math.max(most, sinceTurn);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
  }
  assert.ok(most <= 2 * BACKEND_LIMITS.itemsAhead, `${most} items in one turn`);
});

test('a small database, and one without a checkpoint, are read on the calling thread', async (t) => {
  const reasons: string[] = [];
  const blocked = await filled(t, { leastThreadedBytes: 0, onUnthreaded: (reason) => reasons.push(reason) });
  await writeFile(join(blocked.path, 'frozen'), '');
  for (const { backend } of [await filled(t, {}), blocked, blocked]) {
    const view = await freeze(backend);
    assert.equal((await view.start(PROBE, undefined)('describe')).isMainThread, true);
    assert.equal(await countOf(view), 100);
    await view.close();
  }
  assert.equal(reasons.length, 1);
});

test('a database of moderate size is read on the calling thread while a client waits', async (t) => {
  const view = await freeze((await filled(t)).backend, { isAwaited: true });
  assert.equal((await view.start(PROBE, undefined)('describe')).isMainThread, true);
  await view.close();
});

test('closing a backend ends its readers, and the next open deletes the checkpoints of a killed process', async (t) => {
  const { backend, store, path, checkpoints } = await filled(t);
  const view = await freeze(backend);
  const spinning = assert.rejects(view.start(PROBE, undefined)('spin'), { code: 'CLOSED' });
  await cp(path, `${path}-killed`, { recursive: true });
  const late = assert.rejects(freeze(backend).then(countOf), { code: 'CLOSED' });
  await backend.close();
  await Promise.all([spinning, late]);
  assert.deepEqual(await checkpoints(), []);
  await (await store.open(`${path}-killed`)).close();
  assert.ok(!(await readdir(`${path}-killed`)).includes('frozen'));
});

test('the exit of the thread fails its readers, and the next view gets a new one', async (t) => {
  const { backend, damage } = await filled(t);
  const lost = await freeze(backend);
  await assert.rejects(lost.start(PROBE, undefined)('exit'), { code: 'IO', message: /the reading thread failed/ });
  const next = await freeze(backend);
  await lost.close();
  assert.equal(await countOf(next), 100);
  assert.deepEqual(damage, []);
});

test('a deleted table file is reported as damage, although it is still open', async (t) => {
  const { backend, path, damage } = await filled(t);
  await backend.sync();
  for (const name of await readdir(path)) if (name.endsWith('.sst')) await rm(join(path, name));
  await assert.rejects(freeze(backend), { code: 'CORRUPT' });
  assert.equal(damage[0]?.code, 'CORRUPT');
});

test('damage that the thread finds is reported', async (t) => {
  const { backend, path, damage } = await filled(t);
  await backend.sync();
  for (const name of (await readdir(path)).filter((each) => each.endsWith('.sst'))) {
    const table = await readFile(join(path, name));
    if (table.length > 100_010) await writeFile(join(path, name), table.fill(0xff, 100_000, 100_010));
  }
  await assert.rejects(countOf(await freeze(backend)), { code: 'CORRUPT' });
  assert.equal(damage[0]?.code, 'CORRUPT');
});
