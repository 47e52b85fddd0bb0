import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8Bytes, utf8Text } from '../../../base/bytes.ts';
import { Prng } from '../../../base/prng.ts';
import { DiskError } from '../../../io/interfaces.ts';
import { checkedStore } from '../../../storage/backend/checked.ts';
import { MemoryBackends } from '../../../storage/backend/memory.ts';
import { backendSuite } from './suite.ts';

const ALL = { limit: 1000, maxBytes: 1e9 };
const isCorrupt = (error: unknown): boolean => error instanceof DiskError && error.code === 'CORRUPT';

backendSuite({
  name: 'checked',
  make: async () => {
    const store = checkedStore(new MemoryBackends(), () => assert.fail('nothing is damaged'));
    const backend = await store.open('/db');
    const reopen = async () => {
      await backend.close();
      return store.open('/db');
    };
    return { backend, reopen, cleanUp: async () => undefined };
  },
});

test('a row with any flipped bit is never returned, and the damage is reported', async () => {
  for (let seed = 1; seed <= 200; seed++) {
    const stores = new MemoryBackends();
    const reported: DiskError[] = [];
    const backend = await checkedStore(stores, (error) => reported.push(error)).open('/db');
    const rows = Array.from({ length: 5 }, (_, i) => ({
      key: utf8Bytes(`key${i}`),
      value: utf8Bytes('v'.repeat(i * 7)),
    }));
    await backend.write(rows.map(({ key, value }) => ({ op: 'put', space: 'meta', key, value })));
    assert.ok(stores.rot(new Prng(seed), () => true) !== undefined);
    await assert.rejects(backend.view().scan('meta', ALL), isCorrupt);
    assert.equal(reported.length, 1);
    const got = await Promise.all(rows.map(({ key }) => backend.get('meta', key).catch(() => 'damaged')));
    assert.equal(got.filter((value) => value === 'damaged').length, 1);
  }
});

test('a value under another key, or in another keyspace, does not pass', async () => {
  const stores = new MemoryBackends();
  const checked = checkedStore(stores, () => undefined);
  const sealed = await sealedValue(stores, checked);
  const plain = await stores.open('/db');
  await plain.write([
    { op: 'put', space: 'meta', key: utf8Bytes('b'), value: sealed },
    { op: 'put', space: 'auth', key: utf8Bytes('a'), value: sealed },
    { op: 'put', space: 'meta', key: utf8Bytes('short'), value: utf8Bytes('ab') },
  ]);
  await plain.close();
  const backend = await checked.open('/db');
  assert.equal(utf8Text((await backend.get('meta', utf8Bytes('a'))) ?? new Uint8Array(0)), 'value');
  for (const [space, key] of [
    ['meta', 'b'],
    ['auth', 'a'],
    ['meta', 'short'],
  ] as const)
    await assert.rejects(backend.get(space, utf8Bytes(key)), isCorrupt);
});

async function sealedValue(stores: MemoryBackends, checked: ReturnType<typeof checkedStore>): Promise<Uint8Array> {
  const backend = await checked.open('/db');
  await backend.write([{ op: 'put', space: 'meta', key: utf8Bytes('a'), value: utf8Bytes('value') }]);
  await backend.close();
  const plain = await stores.open('/db');
  const sealed = await plain.get('meta', utf8Bytes('a'));
  await plain.close();
  assert.ok(sealed);
  return sealed;
}
