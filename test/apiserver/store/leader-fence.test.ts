import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ObjectStore } from '../../../apiserver/store/object-store.ts';
import { EMPTY_PUT_REQUEST } from '../../../proto/gen/etcd.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

for (const place of ['the same', 'another'])
  test(`a former leader cannot write to ${place} store, even if it leads again`, async () => {
    const kv = new MemoryKv();
    const store = new ObjectStore(place === 'another' ? new MemoryKv() : kv, { clock: new ManualClock(0) });
    const elect = async () => (await kv.put({ ...EMPTY_PUT_REQUEST, key: '/leader' })).header?.revision ?? 0;
    let losses = 0;
    const leader = { kv, key: '/leader', revision: await elect(), onLost: () => losses++ };
    const [call, value] = [{ resource: { group: '', resource: 'pods' }, leader }, Buffer.from('{}')];
    const created = await store.create('/a', value, 0, call);
    assert.ok(created.done);
    assert.equal((await store.create('/a', value, 0, call)).done, false);
    for (const change of [() => kv.delete1('/leader'), elect]) {
      await change();
      await assert.rejects(store.create('/b', value, 0, call), /no longer leads/);
      await assert.rejects(store.update('/a', value, created.revision, 0, call), /no longer leads/);
      await assert.rejects(store.delete('/a', created.revision, call), /no longer leads/);
    }
    const revisionOf = async (key: string) => (await store.get(key, call)).value?.revision;
    assert.deepEqual([await revisionOf('/a'), await revisionOf('/b'), losses], [created.revision, undefined, 6]);
  });
