import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import type { ObjectStore } from '../../backup/object-store.ts';

/** Checks the contract of ObjectStore on an empty store that supports conditional writes. */
export async function checkStore(store: ObjectStore): Promise<void> {
  const listed = async (prefix: string, after?: string) =>
    (await store.list(prefix, after)).map(({ name, sizeBytes }) => `${name}:${sizeBytes}`);
  assert.deepEqual(await listed('t/log/'), []);
  for (const name of ['t/log/2/c', 't/log/1/b', 't/log/1/a', 't/base/x'])
    await store.put(name, [Buffer.from('on'), Buffer.from('e')]);
  await store.put('t/log/1/a', [Buffer.from('another')]);
  assert.equal(String(await buffer(store.get('t/log/1/a'))), 'one');
  assert.equal(String(await buffer(store.get('t/log/1/a', { start: 1, end: 2 }))), 'n');
  assert.deepEqual(await listed('t/log/'), ['t/log/1/a:3', 't/log/1/b:3', 't/log/2/c:3']);
  assert.deepEqual(await listed('t/log/', 't/log/1/a'), ['t/log/1/b:3', 't/log/2/c:3']);

  function* failing(): Generator<Buffer> {
    yield Buffer.from('half');
    throw new Error('the source failed');
  }
  await assert.rejects(store.put('t/log/3/d', failing()), /the source failed/);
  for (const name of ['t/log/2/c', 't/log/2/c']) await store.remove(name);
  assert.deepEqual(await listed('t/log/', 't/log/1/b'), []);
  await assert.rejects(buffer(store.get('t/log/2/c')), { code: 'MISSING' });
}
